/** The three tabs of the Clients view that list the incidents of all clients together. */
import { Empty } from '../../ui';
import { DenialList } from './denials';
import type { Matches } from './filter';
import { RejectionList } from './rejections';

interface IncidentTabProps {
  matches: Matches;
  /** During a search, an empty list does not mean that there were no incidents. */
  isSearching: boolean;
}

const NO_MATCH_TITLE = 'Nothing matches';

/** Lists the operations that the ACLs denied. */
export function DeniedTab({ matches, isSearching }: IncidentTabProps) {
  if (matches.denials.length === 0) {
    return (
      <Empty title={isSearching ? NO_MATCH_TITLE : 'Nothing was denied'}>
        <p>If an ACL is missing, the command that adds it appears here.</p>
      </Empty>
    );
  }
  return (
    <div class="section">
      <DenialList denials={matches.denials} />
    </div>
  );
}

/** Lists the failed logins and TLS handshakes. */
export function FailedLoginsTab({ matches, isSearching }: IncidentTabProps) {
  if (matches.failedLogins.length === 0) {
    return (
      <Empty title={isSearching ? NO_MATCH_TITLE : 'No failed logins'}>
        <p>Failed logins and TLS handshakes appear here, with the reason.</p>
      </Empty>
    );
  }
  return (
    <div class="section">
      <RejectionList rejections={matches.failedLogins} />
      <small>Unknown user names are not shown, because they could be misplaced passwords.</small>
    </div>
  );
}

/** Lists the connections that a broker closed because of an error. */
export function DisconnectedTab({ matches, isSearching }: IncidentTabProps) {
  if (matches.disconnections.length === 0) {
    return (
      <Empty title={isSearching ? NO_MATCH_TITLE : 'No client was disconnected'}>
        <p>If a broker closes a connection because of an error, it appears here.</p>
      </Empty>
    );
  }
  return (
    <div class="section">
      <RejectionList rejections={matches.disconnections} />
    </div>
  );
}
