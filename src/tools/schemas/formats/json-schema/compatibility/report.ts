/** Turns the findings of a JSON Schema comparison into the list that the registry responds with. */
import { type Incompatibility, MAX_INCOMPATIBILITIES, type Roles } from '../../format';
import type { Location, Pair } from './finding';

const ROOT: Position = { schemaPath: '#', valuePath: '' };

interface Position {
  /** The path in the schema, such as `#/properties/tags/items`. */
  readonly schemaPath: string;
  /** The path in the data, such as `.tags[]`. */
  readonly valuePath: string;
}

interface Entry {
  readonly errorType: string;
  readonly schemaPath: string;
  readonly summary: string;
  /** For a combination such as `oneOf`, the first violation inside its most similar branch. */
  detail?: string;
}

interface Visit {
  readonly position: Position;
  /** The entry that this pair is a cause of. The pair then gets no entries of its own. */
  readonly parentEntry?: Entry | undefined;
}

/**
 * Lists the violations in and below `root`, the shallowest first, up to MAX_INCOMPATIBILITIES. Each
 * pair appears once, with its shortest path.
 */
export function reportFindings(root: Pair, roles: Roles): Incompatibility[] {
  return collectEntries(root, roles).map(({ errorType, schemaPath, summary, detail }) => ({
    errorType,
    // Confluent's registry writes the root with a slash.
    path: schemaPath === ROOT.schemaPath ? '#/' : schemaPath,
    reason: detail === undefined ? summary : `${summary} ${detail}`,
  }));
}

function collectEntries(root: Pair, roles: Roles): Entry[] {
  const entries: Entry[] = [];
  // The loop also reaches the pairs that it adds, which makes it a breadth-first search.
  const visits = new Map<Pair, Visit>([[root, { position: ROOT }]]);
  for (const [pair, visit] of visits) {
    for (const finding of pair.findings) {
      const position = appendLocation(visit.position, finding.location);
      let entry = visit.parentEntry;

      // A finding without an error type only leads to a nested pair, which has the violations.
      const isViolation = 'errorType' in finding;
      if (isViolation && entry === undefined) {
        if (entries.length === MAX_INCOMPATIBILITIES) return entries;
        const summary = finding.describe(formatSubject(position), roles);
        entry = { errorType: finding.errorType, schemaPath: position.schemaPath, summary };
        entries.push(entry);
      } else if (isViolation && entry !== undefined && finding.cause === undefined) {
        // A violation with a cause is no good detail, because that cause is more specific.
        entry.detail ??= finding.describe(formatSubject(position), roles);
      }

      if (finding.cause !== undefined && !visits.has(finding.cause)) {
        visits.set(finding.cause, { position, parentEntry: entry });
      }
    }
  }
  return entries;
}

function appendLocation(position: Position, location: Location | undefined): Position {
  if (location === undefined) return position;
  const { schemaStep, valueStep = '' } = location;
  return {
    schemaPath: `${position.schemaPath}/${schemaStep}`,
    valuePath: position.valuePath + valueStep,
  };
}

function formatSubject({ valuePath }: Position): string {
  if (valuePath === '') return 'The value';
  const withoutLeadingDot = valuePath.replace(/^\./, '');
  return `The property ${withoutLeadingDot}`;
}
