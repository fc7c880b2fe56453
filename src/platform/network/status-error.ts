/** An HTTP server has responded, but not with status 200. */
import { redactUrl } from '../../base/addresses';

export class StatusError extends Error {
  override readonly name = 'StatusError';

  constructor(
    readonly status: number,
    readonly body: Buffer,
    location?: string,
  ) {
    const target = location === undefined ? '' : ` and redirects to ${redactUrl(location)}`;
    super(`the server responded with status ${status}${target}`);
  }
}
