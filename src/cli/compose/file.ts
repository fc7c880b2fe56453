/**
 * Parses a compose file into `Service` objects, with `include`, `extends` and `${NAME}` resolved.
 * This step knows nothing about Kafka. Source: the Compose Specification.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, posix, resolve } from 'node:path';
import { splitList } from '../../base/split-list';
import { errorMessage } from '../../base/system-error';
import { toList } from '../shared/values';
import { parseYaml } from '../shared/yaml';
import {
  type Fields,
  isMap,
  readEnvironment,
  readList,
  readMap,
  readNames,
  readString,
} from './fields';
import { type Mount, readMounts } from './mounts';
import { ALL_PORTS, type PortMapping, readPorts } from './ports';
import { splitWords } from './shell-words';
import { interpolate, readEnvFile, type Variables } from './variables';

export interface Service {
  readonly name: string;
  readonly image: string;
  /** Whether Docker builds the image from a Dockerfile. */
  readonly hasBuild: boolean;
  /** False if the service belongs to profiles, and COMPOSE_PROFILES names none of them. */
  readonly isActive: boolean;
  readonly profiles: readonly string[];
  /** The names and addresses of the container, which exist only in Docker's network. */
  readonly hosts: readonly string[];
  readonly isOnHostNetwork: boolean;
  /** The container's environment, from `env_file` and `environment`. */
  readonly variables: Variables;
  /** Maps a variable of the container to the name of an unset `${NAME}` in its value. */
  readonly unsetReferences: ReadonlyMap<string, string>;
  /** The arguments of `entrypoint` and `command`. Empty for the default of the image. */
  readonly command: readonly string[];
  /** The commands of `post_start`. */
  readonly hooks: readonly (readonly string[])[];
  readonly healthCheck: readonly string[];
  readonly workingDir: string;
  readonly ports: readonly PortMapping[];
  readonly mounts: readonly Mount[];
  readonly dependsOn: readonly string[];
  /** What is missing on this machine, such as an `env_file`. It is an error only for brokers. */
  readonly problems: readonly string[];
}

interface ComposeFile {
  readonly path: string;
  readonly topLevel: Fields;
  /** The values for `${NAME}`, from the user's shell and `.env`. */
  readonly hostVariables: Variables;
}

interface Networks {
  /** The aliases and fixed addresses of the container. */
  readonly hosts: readonly string[];
  /** The address on this machine for published ports that name none. Empty for all interfaces. */
  readonly defaultAddress: string;
}

/** A longer chain of references between files or services counts as a cycle. */
const MAX_DEPTH = 20;
/** Large files use YAML anchors in each of their many services. */
const MAX_ALIASES = 100_000;
const HOST_BINDING_OPTION = 'com.docker.network.bridge.host_binding_ipv4';
/** With `network_mode: service:NAME`, a container shares the network of another service. */
const SHARED_NETWORK_PREFIX = 'service:';
/** A path that starts with a variable may turn out to be absolute. */
const RELATIVE_PATH = /^[^/$]/;
/** Without a leading dot, the source of a volume may be a name. */
const RELATIVE_VOLUME = /^\./;

/**
 * Reads the services of a file and of the files that it includes. `shellVariables` override those
 * of `.env`. Throws an Error that names the invalid service and field.
 */
export function readServices(path: string, shellVariables: Variables): Service[] {
  return readServicesAtDepth(path, shellVariables, 0);
}

function readServicesAtDepth(path: string, shellVariables: Variables, depth: number): Service[] {
  if (depth > MAX_DEPTH) throw new Error('the compose files include each other.');
  const dotEnvPath = join(dirname(path), '.env');
  const dotEnv = existsSync(dotEnvPath) ? readEnvFile(dotEnvPath, shellVariables) : {};
  const file = parseFile(path, { ...dotEnv, ...shellVariables }, depth === 0);

  const services = listIncludedPaths(file).flatMap((includedPath) =>
    readServicesAtDepth(includedPath, file.hostVariables, depth + 1),
  );
  for (const name of Object.keys(findServiceDefinitions(file))) {
    try {
      services.push(new ServiceReader(name, file).read());
    } catch (error) {
      throw new Error(`service ${name}: ${errorMessage(error)}`, { cause: error });
    }
  }
  return services;
}

function parseFile(path: string, hostVariables: Variables, isMainFile = false): ComposeFile {
  const text = readFileSync(path, 'utf8');
  try {
    // A repeated key is no reason to reject the file. Its last value counts.
    const document = parseYaml(text, {
      merge: true,
      uniqueKeys: false,
      maxAliasCount: MAX_ALIASES,
    });
    return { path, topLevel: readMap('the file', document), hostVariables };
  } catch (error) {
    // The caller's message names only the main file, and not those that it includes or extends.
    if (isMainFile) throw error;
    throw new Error(`in ${path}, ${errorMessage(error)}`, { cause: error });
  }
}

/** Of the long syntax only `path` counts, and its files are read separately, not merged. */
function listIncludedPaths({ path, topLevel, hostVariables }: ComposeFile): string[] {
  return readList('include', topLevel.include)
    .flatMap((item) => (isMap(item) ? item.path : item))
    .map((item) => resolve(dirname(path), interpolate(readString('include', item), hostVariables)));
}

function findServiceDefinitions({ topLevel }: ComposeFile): Fields {
  if (topLevel.services !== undefined) return readMap('services', topLevel.services);

  // In the first version of the format, the services are at the top level.
  const services = Object.entries(topLevel).filter(
    ([name, value]) => !name.startsWith('x-') && isMap(value) && (value.image || value.build),
  );
  return Object.fromEntries(services);
}

/** Reads one service, and collects the unset variables and missing files that it refers to. */
class ServiceReader {
  readonly #fields: Fields;
  readonly #problems: string[] = [];
  readonly #unsetReferences = new Map<string, string>();

  constructor(
    private readonly name: string,
    private readonly file: ComposeFile,
    /** How many references through `network_mode` have led to this service. */
    private readonly depth = 0,
  ) {
    if (depth > MAX_DEPTH) throw new Error('it refers to itself.');
    this.#fields = resolveExtends(name, file);
  }

  read(): Service {
    const fields = this.#fields;
    const variables = { ...this.#readEnvFiles(), ...this.#readEnvironment() };
    const networkMode = this.#readText('network_mode');
    const isOnHostNetwork = networkMode === 'host';
    const networkOwner = this.#readNetworkOwner(networkMode);
    const networks = readNetworks(fields, this.file);
    const hosts = this.#readHosts(networks, networkOwner);
    const profiles = readNames('profiles', fields.profiles);

    return {
      name: this.name,
      image: this.#readText('image'),
      hasBuild: fields.build !== undefined,
      isActive: profiles.length === 0 || hasActiveProfile(profiles, this.file),
      profiles,
      hosts,
      isOnHostNetwork,
      variables,
      command: [
        ...this.#readWords('entrypoint', fields.entrypoint),
        ...this.#readWords('command', fields.command),
      ],
      hooks: this.#readHooks(),
      healthCheck: this.#readHealthCheck(),
      workingDir: posix.resolve('/', this.#readText('working_dir')),
      ports: isOnHostNetwork ? [ALL_PORTS] : this.#readPorts(networks, networkOwner),
      mounts: this.#readMounts(),
      dependsOn: readDependencies(fields),
      // Reading the fields above has filled these two.
      unsetReferences: this.#unsetReferences,
      problems: this.#problems,
    };
  }

  #readEnvFiles(): Variables {
    const variables: Variables = {};
    for (const item of toList(this.#fields.env_file)) {
      const entry: Fields = isMap(item) ? item : { path: item };
      const relativePath = this.#expand(readString('env_file', entry.path));
      const path = resolve(dirname(this.file.path), relativePath);
      if (existsSync(path)) Object.assign(variables, readEnvFile(path, this.file.hostVariables));
      else if (entry.required !== false) this.#problems.push(`env_file ${path} is missing.`);
    }
    return variables;
  }

  #readEnvironment(): Variables {
    const variables: Variables = {};
    for (const [name, text] of Object.entries(readEnvironment(this.#fields.environment))) {
      const value = text === null ? this.file.hostVariables[name] : this.#expand(text, name);
      if (value !== undefined) variables[name] = value;
    }
    return variables;
  }

  #readNetworkOwner(networkMode: string): Service | undefined {
    if (!networkMode.startsWith(SHARED_NETWORK_PREFIX)) return undefined;
    const ownerName = networkMode.slice(SHARED_NETWORK_PREFIX.length);
    return new ServiceReader(ownerName, this.file, this.depth + 1).read();
  }

  #readHosts(networks: Networks, networkOwner: Service | undefined): string[] {
    const hosts = [
      this.name,
      this.#readText('hostname'),
      this.#readText('container_name'),
      ...networks.hosts.map((host) => this.#expand(host)),
    ];
    if (networkOwner !== undefined) hosts.push(...networkOwner.hosts);
    return hosts.filter((host) => host !== '');
  }

  /** A missing test or `NONE` becomes a shell without a script, which calls nothing. */
  #readHealthCheck(): string[] {
    const { test } = readMap('healthcheck', this.#fields.healthcheck);
    const listForm = Array.isArray(test) ? test : ['CMD-SHELL', test];
    const [kind, ...command] = this.#readWords('test', listForm);
    return kind === 'CMD' ? command : ['sh', '-c', ...command];
  }

  #readHooks(): string[][] {
    const hooks = readList('post_start', this.#fields.post_start);
    return hooks.map((hook) => this.#readWords('post_start', readMap('post_start', hook).command));
  }

  #readPorts(networks: Networks, networkOwner: Service | undefined): readonly PortMapping[] {
    if (networkOwner !== undefined) return networkOwner.ports;

    const defaultAddress = this.#expand(networks.defaultAddress);
    try {
      return readPorts(this.#fields.ports, defaultAddress, (text) => this.#expand(text));
    } catch (error) {
      // The port of an application may use an unset variable, which must not stop the broker.
      this.#problems.push(errorMessage(error));
      return [];
    }
  }

  #readMounts(): Mount[] {
    const { path, topLevel, hostVariables } = this.file;
    const expand = (text: string) => this.#expand(text);
    return readMounts(this.#fields, { dir: dirname(path), topLevel, hostVariables, expand });
  }

  #readText(field: string): string {
    return this.#expand(readString(field, this.#fields[field])).trim();
  }

  #readWords(field: string, value: unknown): string[] {
    if (!Array.isArray(value)) return splitWords(this.#expand(readString(field, value)));
    return value.map((word) => this.#expand(readString(`each item of ${field}`, word)));
  }

  /**
   * Replaces each `${NAME}`, and records the unset ones. If `text` is the value of one of the
   * container's variables, `variable` is that variable's name.
   */
  #expand(text: string, variable?: string): string {
    return interpolate(text, this.file.hostVariables, (unsetName, requiredMessage) => {
      if (variable !== undefined) this.#unsetReferences.set(variable, unsetName);
      if (requiredMessage !== undefined) {
        this.#problems.push(`set the variable ${unsetName}. ${requiredMessage}`.trim());
      }
    });
  }
}

function hasActiveProfile(profiles: readonly string[], { hostVariables }: ComposeFile): boolean {
  const activeProfiles = splitList(hostVariables.COMPOSE_PROFILES);
  return activeProfiles.some((profile) => profile === '*' || profiles.includes(profile));
}

function readDependencies(fields: Fields): string[] {
  const names = [
    ...readNames('depends_on', fields.depends_on),
    ...readNames('links', fields.links),
  ];
  // A link can have the form `service:alias`.
  return names.map((name) => name.replace(/:.*/, ''));
}

function readNetworks({ networks = ['default'] }: Fields, { topLevel }: ComposeFile): Networks {
  const attachments = isMap(networks) ? Object.values(networks).filter(isMap) : [];
  const hosts = attachments.flatMap((attachment) => [
    ...readList('aliases', attachment.aliases),
    attachment.ipv4_address,
  ]);
  const bindAddresses = readNames('networks', networks)
    .map((name) => readMap(name, readMap('networks', topLevel.networks)[name]))
    .map((network) => readMap('driver_opts', network.driver_opts)[HOST_BINDING_OPTION]);
  return {
    hosts: hosts.map((host) => readString('networks', host)),
    defaultAddress: readString(HOST_BINDING_OPTION, bindAddresses.find(Boolean)),
  };
}

/** Returns the fields of a service, merged with those of the service that it `extends`. */
function resolveExtends(name: string, file: ComposeFile, depth = 0): Fields {
  if (depth > MAX_DEPTH) throw new Error('it extends itself.');
  const definitions = findServiceDefinitions(file);
  if (!Object.hasOwn(definitions, name)) {
    throw new Error(`it refers to the service ${name}, which does not exist.`);
  }
  const fields = readMap('a service', definitions[name]);
  if (fields.extends === undefined) return fields;

  const reference: Fields = isMap(fields.extends) ? fields.extends : { service: fields.extends };
  const basePath = interpolate(readString('extends', reference.file), file.hostVariables);
  const baseFile =
    basePath === '' ? file : parseFile(resolve(dirname(file.path), basePath), file.hostVariables);
  const baseFields = resolveExtends(readString('extends', reference.service), baseFile, depth + 1);
  return mergeFields(omitReplaced(baseFields, fields), fields, dirname(resolve(baseFile.path)));
}

/** Omits the fields that `derived` tags with `!override` or `!reset`. See `parseYaml`. */
function omitReplaced(base: Fields, derived: Fields): Fields {
  return Object.fromEntries(Object.entries(base).filter(([name]) => !(`!${name}` in derived)));
}

/**
 * Merges the variables, mounts and ports. Other fields of `derived`, even `networks`, replace those
 * of `base`. Relative paths in `base` start in `baseDir`, the directory of its file.
 */
function mergeFields(base: Fields, derived: Fields, baseDir: string): Fields {
  const envFiles = toList(base.env_file).map((item) => rebasePath(item, baseDir, RELATIVE_PATH));
  const volumes = toList(base.volumes).map((item) => rebasePath(item, baseDir, RELATIVE_VOLUME));
  const variables = readEnvironment(derived.environment);
  return {
    ...base,
    ...derived,
    environment: { ...omitReplaced(readEnvironment(base.environment), variables), ...variables },
    env_file: [...envFiles, ...toList(derived.env_file)],
    volumes: [...volumes, ...toList(derived.volumes)],
    ports: [...toList(base.ports), ...toList(derived.ports)],
    secrets: [...toList(base.secrets), ...toList(derived.secrets)],
    configs: [...toList(base.configs), ...toList(derived.configs)],
  };
}

/** Prepends `dir` to the relative path in an item of `env_file` or `volumes`, in either syntax. */
function rebasePath(item: unknown, dir: string, relativePattern: RegExp): unknown {
  if (isMap(item)) {
    // A volume has a `source`, and an `env_file` has a `path`.
    const source = rebasePath(item.source, dir, relativePattern);
    const path = rebasePath(item.path, dir, relativePattern);
    return { ...item, source, path };
  }
  return typeof item === 'string' && relativePattern.test(item) ? `${dir}/${item}` : item;
}
