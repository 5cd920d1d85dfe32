import { testSpaceBehavior } from "./space_behavior.ts";

testSpaceBehavior("docker");
testSpaceBehavior("podman");
