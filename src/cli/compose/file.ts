/** Reads the services of a compose file. Source: the Compose Specification. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, posix, resolve } from 'node:path';
import { splitList } from '../../base/split-list';
import { errorMessage } from '../../base/system-error';
import { environmentOf, type Fields, isMap, listOf, mapOf, namesOf, stringOf } from './fields';
import { type Mount, readMounts } from './mounts';
import { ALL_PORTS, type PortMapping, readPorts } from './ports';
import { splitWords } from './shell-words';
import { interpolate, readVariables, type Variables } from './variables';

export interface Service {
  readonly name: string;
  readonly image: string;
  /** False if the service belongs to profiles, and COMPOSE_PROFILES names none of them. */
  readonly isActive: boolean;
  readonly profiles: readonly string[];
  /** The names and addresses of the container, which exist only in Docker's network. */
  readonly hosts: readonly string[];
  readonly isOnHostNetwork: boolean;
  readonly variables: Variables;
  /** For each variable of the service, a variable of the shell that it needs and did not get. */
  readonly unset: ReadonlyMap<string, string>;
  /** The arguments of `entrypoint` and `command`. Empty for the default of the image. */
  readonly command: readonly string[];
  /** The commands of `post_start`. */
  readonly hooks: readonly (readonly string[])[];
  readonly healthCheck: readonly string[];
  readonly workingDir: string;
  readonly ports: readonly PortMapping[];
  readonly mounts: readonly Mount[];
  readonly dependsOn: readonly string[];
  /** What is missing on this machine, such as an `env_file`. It matters only for brokers. */
  readonly problems: readonly string[];
}

/** One file, and the values for its `${NAME}`. */
interface Source {
  readonly path: string;
  readonly top: Fields;
  readonly outside: Variables;
}

/** Files and services that refer to each other more deeply than this form a cycle. */
const MAX_DEPTH = 20;
/** Large files use anchors in each of their many services. */
const MAX_ALIASES = 100_000;
const HOST_BINDING = 'com.docker.network.bridge.host_binding_ipv4';

/** `shell` has the values for `${NAME}`. Throws an Error that names the service and the field. */
export function readServices(path: string, shell: Variables, depth = 0): Service[] {
  if (depth > MAX_DEPTH) throw new Error('the compose files include each other.');
  const dotEnv = join(dirname(path), '.env');
  const outside = { ...(existsSync(dotEnv) ? readVariables(dotEnv, shell) : {}), ...shell };
  const source = readSource(path, outside);
  const included = listOf('include', source.top.include)
    .flatMap((item) => (isMap(item) ? item.path : item))
    .map((item) => resolve(dirname(path), interpolate(stringOf('include', item), outside)))
    .flatMap((file) => readServices(file, outside, depth + 1));
  const own = Object.keys(servicesIn(source)).map((name) => {
    try {
      return readService(name, source, 0);
    } catch (error) {
      throw new Error(`service ${name}: ${errorMessage(error)}`);
    }
  });
  return [...included, ...own];
}

function readSource(path: string, outside: Variables): Source {
  const { parse }: typeof import('yaml') = require('yaml');
  const options = {
    merge: true,
    intAsBigInt: true,
    uniqueKeys: false,
    maxAliasCount: MAX_ALIASES,
    logLevel: 'error',
  } as const;
  return { path, top: mapOf('the file', parse(readFileSync(path, 'utf8'), options)), outside };
}

/** In the first version of the format, the services are at the top level. */
function servicesIn({ top }: Source): Fields {
  if (top.services !== undefined) return mapOf('services', top.services);
  return Object.fromEntries(
    Object.entries(top).filter(([name, one]) => !name.startsWith('x-') && isMap(one) && one.image),
  );
}

function readService(name: string, source: Source, depth: number): Service {
  if (depth > MAX_DEPTH) throw new Error('it refers to itself.');
  const { top, outside } = source;
  const dir = dirname(source.path);
  const problems: string[] = [];
  const unset = new Map<string, string>();
  const expand = (value: string, field?: string): string =>
    interpolate(value, outside, (missing, demand) => {
      if (field !== undefined) unset.set(field, missing);
      if (demand !== undefined) problems.push(`set the variable ${missing}. ${demand}`.trim());
    });
  const fields = fieldsOf(name, source, 0);
  const text = (field: string): string => expand(stringOf(field, fields[field])).trim();
  const words = (field: string, value: unknown): string[] =>
    Array.isArray(value)
      ? value.map((word) => expand(stringOf(`each item of ${field}`, word)))
      : splitWords(expand(stringOf(field, value)));

  const variables: Variables = {};
  for (const item of [fields.env_file ?? []].flat()) {
    const path = resolve(dir, expand(stringOf('env_file', isMap(item) ? item.path : item)));
    if (existsSync(path)) Object.assign(variables, readVariables(path, outside));
    else if (!isMap(item) || item.required !== false) problems.push(`env_file ${path} is missing.`);
  }
  for (const [variable, value] of Object.entries(environmentOf(fields.environment))) {
    const given = value === null ? outside[variable] : expand(value, variable);
    if (given !== undefined) variables[variable] = given;
  }

  const mode = text('network_mode');
  const owner = mode.startsWith('service:')
    ? readService(mode.slice(8), source, depth + 1)
    : undefined;
  const networks = networksOf(fields, top);
  const names = [
    name,
    text('hostname'),
    text('container_name'),
    ...networks.hosts.map((one) => expand(one)),
  ];
  const profiles = namesOf('profiles', fields.profiles);
  const active = splitList(outside.COMPOSE_PROFILES);
  const { test } = mapOf('healthcheck', fields.healthcheck);
  const [kind, ...check] = words('test', Array.isArray(test) ? test : ['CMD-SHELL', test]);
  return {
    name,
    image: text('image'),
    isActive: profiles.length === 0 || ['*', ...profiles].some((one) => active.includes(one)),
    profiles,
    hosts: [...names.filter(Boolean), ...(owner?.hosts ?? [])],
    isOnHostNetwork: mode === 'host',
    variables,
    unset,
    command: [...words('entrypoint', fields.entrypoint), ...words('command', fields.command)],
    hooks: listOf('post_start', fields.post_start).map((hook) =>
      words('post_start', mapOf('post_start', hook).command),
    ),
    healthCheck: kind === 'CMD' ? check : ['sh', '-c', ...check],
    workingDir: posix.resolve('/', text('working_dir')),
    ports:
      mode === 'host'
        ? [ALL_PORTS]
        : (owner?.ports ?? portsOf(fields.ports, expand(networks.address), expand, problems)),
    mounts: readMounts(fields, { dir, top, outside, text: (value) => expand(value) }),
    dependsOn: [...namesOf('depends_on', fields.depends_on), ...namesOf('links', fields.links)].map(
      (link) => link.replace(/:.*/, ''),
    ),
    problems,
  };
}

/** A port of another service often lacks a variable, and that must not stop the broker. */
function portsOf(
  ports: unknown,
  address: string,
  expand: (value: string) => string,
  problems: string[],
) {
  try {
    return readPorts(ports, address, expand);
  } catch (error) {
    problems.push(errorMessage(error));
    return [];
  }
}

/** The other names of the container, and the default address for its published ports. */
function networksOf({ networks = ['default'] }: Fields, top: Fields) {
  const options = isMap(networks) ? Object.values(networks).filter(isMap) : [];
  const hosts = options.flatMap((one) => [...listOf('aliases', one.aliases), one.ipv4_address]);
  const addresses = namesOf('networks', networks)
    .map((name) => mapOf(name, mapOf('networks', top.networks)[name]))
    .map((network) => mapOf('driver_opts', network.driver_opts)[HOST_BINDING]);
  return {
    hosts: hosts.map((host) => stringOf('networks', host)),
    address: stringOf(HOST_BINDING, addresses.find(Boolean)),
  };
}

/** The fields of a service, together with those of the service that it `extends`. */
function fieldsOf(name: string, source: Source, depth: number): Fields {
  if (depth > MAX_DEPTH) throw new Error('it extends itself.');
  const services = servicesIn(source);
  if (!(name in services))
    throw new Error(`it refers to the service ${name}, which does not exist.`);
  const own = mapOf('a service', services[name]);
  if (own.extends === undefined) return own;
  const { service, file } = isMap(own.extends) ? own.extends : { service: own.extends, file: '' };
  const path = interpolate(stringOf('extends', file), source.outside);
  const other =
    path === '' ? source : readSource(resolve(dirname(source.path), path), source.outside);
  const base = fieldsOf(stringOf('extends', service), other, depth + 1);
  // The paths of the other file start in its own directory.
  const moved = (value: unknown, isPath = /^\./): unknown => {
    if (isMap(value))
      return { ...value, source: moved(value.source), path: moved(value.path, /^[^/$]/) };
    return typeof value === 'string' && isPath.test(value)
      ? `${dirname(resolve(other.path))}/${value}`
      : value;
  };
  const both = (field: string, move = (value: unknown) => value) => [
    ...[base[field] ?? []].flat().map(move),
    ...[own[field] ?? []].flat(),
  ];
  return {
    ...base,
    ...own,
    environment: { ...environmentOf(base.environment), ...environmentOf(own.environment) },
    env_file: both('env_file', (value) => moved(value, /^[^/$]/)),
    volumes: both('volumes', (value) => moved(value)),
    ports: both('ports'),
    secrets: both('secrets'),
    configs: both('configs'),
  };
}
