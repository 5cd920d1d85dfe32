import type { Variable } from "../../../model/resources/mod.ts";
import type { PageOverrides } from "../page_overrides.ts";
import { Tags } from "../parts/table.tsx";

const MARKS = ["protected", "local"] as const;

/** Overrides for `/variables`. */
export const variablePages: PageOverrides<Variable> = {
  columns: (_site, _principal, general) => [
    ...general.filter(({ key }) => key === "name" || key === "zones"),
    {
      key: "kind",
      label: "Kind",
      value: (variable) => marksOf(variable).join(" "),
      cell: (variable) => <Tags words={marksOf(variable)} />,
    },
    ...general.filter(({ key }) => key === "updated_at"),
  ],
  hints: (variable): Readonly<Record<string, string>> =>
    variable.protected ? { value: "Protected values are never displayed. Leave empty to keep the current value." } : {},
  deletion(_variable, [templates]) {
    if (templates === undefined) return undefined;
    return templates.count === 1
      ? "One template uses this variable. Its spaces cannot start without a value."
      : `${templates.count} templates use this variable. Their spaces cannot start without a value.`;
  },
};

function marksOf(variable: Variable): string[] {
  return MARKS.filter((mark) => variable[mark]);
}
