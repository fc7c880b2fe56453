/** Installs the files of release/ into fresh projects that have no Node.js, and uses them there. */
import type { OwnBrokersSuite } from '../../support/suite';
import { parts as archive } from './archive';
import { parts as contents } from './contents';
import { parts as java } from './java';
import { parts as python } from './python';
import { parts as quarkus } from './quarkus';
import { parts as spring } from './spring';
import { parts as style } from './style';

export const suites: readonly OwnBrokersSuite[] = [
  style,
  contents,
  archive,
  python,
  java,
  spring,
  quarkus,
].flat();
