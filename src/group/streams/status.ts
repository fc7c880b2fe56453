/** The group statuses in a heartbeat response. A status is not an error: the member stays. */

export const StatusCode = {
  staleTopology: 0,
  /** The Java client fails if this lasts for two heartbeat intervals. */
  missingSourceTopics: 1,
  /** The Java client fails at once. */
  incorrectlyPartitionedTopics: 2,
  missingInternalTopics: 3,
  shutdownApplication: 4,
  assignmentDelayed: 5,
  /** Clients that send version 0 fail on this code. */
  missingClientTags: 6,
} as const;

export interface Status {
  readonly statusCode: number;
  readonly statusDetail: string;
}

export const statusOf = (name: keyof typeof StatusCode, statusDetail: string): Status => ({
  statusCode: StatusCode[name],
  statusDetail,
});

/** The first three items, and how many others there are. */
export const summarizeList = (items: readonly string[], others: string): string =>
  items.slice(0, 3).join(', ') + (items.length > 3 ? ` and ${items.length - 3} ${others}` : '');
