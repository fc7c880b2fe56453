/** Cleans up directories that containers have mounted. */

/**
 * Returns the arguments with which `docker` deletes the contents of `dir`. Containers leave files
 * of other users there, which only root may delete. `image` must have the program `find`.
 */
export function dockerArgsToEmpty(dir: string, image: string): string[] {
  const options = ['--rm', '--user=0', '--network=none', `--volume=${dir}:/mounted`];
  return ['run', ...options, '--entrypoint=find', image, '/mounted', '-mindepth', '1', '-delete'];
}
