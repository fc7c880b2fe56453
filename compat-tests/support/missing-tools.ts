/**
 * On GitHub, a test whose tools are missing fails, because nobody reads the log of a green job.
 * GitHub sets this variable in every job. Elsewhere, such a test is skipped with a message.
 */
export const REQUIRES_ALL_TOOLS = process.env.GITHUB_ACTIONS === 'true';
