/** What the stages that redeliver records need from `Redeliveries`, which owns them. */
export interface RedeliveryContext {
  /** Whether the next records of this group must be redelivered. */
  isEnabled(groupId: string): boolean;
  /** Reports that the group has had this many records a second time. */
  onRedelivered(groupId: string, count: number): void;
}
