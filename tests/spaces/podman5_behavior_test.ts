import { testSpaceBehavior } from "./space_behavior.ts";

testSpaceBehavior("podman5");
testSpaceBehavior("podman5-rootless");
