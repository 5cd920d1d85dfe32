/** The release against which benchmarks check for regressions. */
export const LAST_RELEASE = "0.4";

/** The most that a cost may be, relative to that release. Two identical clusters differ by up to 14%. */
export const REGRESSION_RATIO_MAX = 1.15;
