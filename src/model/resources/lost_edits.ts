import type { Node } from "../../cluster/node/mod.ts";
import {
  LOST_EDIT_KIND,
  type LostEdit,
  readLostEdit,
  type RecordKind,
  type RecordView,
} from "../../cluster/records/mod.ts";

/** The flags of edits that lost a merge and have not been reviewed, by the record that they belong to. */
export class LostEdits {
  readonly #node: Node;
  /** Rebuilt on the first read after a flag has changed. */
  #flags: Map<string, RecordView[]> | undefined;
  readonly close: () => void;

  constructor(node: Node) {
    this.#node = node;
    this.close = node.onChange(({ kind }) => {
      if (kind === LOST_EDIT_KIND) this.#flags = undefined;
    });
  }

  /** Lists a record's lost edits that await review. */
  of(record: RecordView): LostEdit[] {
    return this.#byRecord().get(record.id)?.flatMap((flag) => readLostEdit(flag, record) ?? []) ?? [];
  }

  /** Lists the records of a kind that have a lost edit to review. */
  records(kind: RecordKind): RecordView[] {
    return [...this.#byRecord().keys()].flatMap((id) => this.#node.get(kind, id) ?? [])
      .filter((record) => this.of(record).length > 0);
  }

  #byRecord(): Map<string, RecordView[]> {
    return this.#flags ??= Map.groupBy(this.#node.list(LOST_EDIT_KIND), ({ fields }) => String(fields.record_id));
  }
}
