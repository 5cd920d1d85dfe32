import { readSystemFile } from "./process_table.ts";

/** Returns a value that changes with the groups and the home directory of this process's user. */
export function describeAccount(): string {
  const entriesOf = (path: string) => readSystemFile(path).split("\n").map((line) => line.split(":"));
  const [name, , , groupId, , home] = entriesOf("/etc/passwd").find(([, , id]) => id === String(Deno.uid())) ?? [];
  const groups = entriesOf("/etc/group").filter(([, , , members]) => members?.split(",").includes(name));
  return JSON.stringify([home, groupId, ...groups.map(([, , id]) => id)]);
}
