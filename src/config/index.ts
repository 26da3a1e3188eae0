// Reads a server's options from the command line, the environment and a configuration file.

export { addOption, type ConfigLine, configLines, readConfigText } from './config-file.js';
export { assertFounders, expectedGroups, foundersOf, isFoundingPermitted } from './founders.js';
export { suggestion } from './nearest-name.js';
export {
  givenText,
  optionSources,
  optionsFrom,
  resolveOptions,
  type Source,
  sourceOf,
  unknownVariables,
} from './resolve-options.js';
