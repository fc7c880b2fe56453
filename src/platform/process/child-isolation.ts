/** Keeps the tools that run in the user's process out of our child processes and worker threads. */

/** The options with which Yarn's Plug'n'Play makes Node.js find packages. */
const PNP_OPTIONS = /(-r|--require|--experimental-loader)[ =]("[^"]*\.pnp\.[^"]*"|\S*\.pnp\.\S*)/g;

/**
 * Returns the environment for a process or thread that runs only our code. With NODE_OPTIONS, it
 * could load mocks, wait for a debugger or start a broker. With the other two variables, it would
 * take us for `node --watch` or `node --test`, and report to us.
 */
export function childEnvironment(): NodeJS.ProcessEnv {
  const { NODE_OPTIONS, NODE_TEST_CONTEXT, WATCH_REPORT_DEPENDENCIES, ...variables } = process.env;
  const pnpOptions = NODE_OPTIONS?.match(PNP_OPTIONS);
  return pnpOptions ? { ...variables, NODE_OPTIONS: pnpOptions.join(' ') } : variables;
}

/** Marks a child's message as ours. Node.js and instrumentation send theirs on the same channel. */
export interface Envelope<Message> {
  readonly ottla: Message;
}

/** Returns a listener for the event `message` that passes on only the contents of envelopes. */
export function unwrapMessages<Message>(receive: (message: Message) => void) {
  return (envelope: unknown): void => {
    const message = (envelope as Partial<Envelope<Message>> | null | undefined)?.ottla;
    if (message !== undefined) receive(message);
  };
}
