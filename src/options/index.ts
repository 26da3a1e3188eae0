// The options that an operator sets, and the addresses in them.

export { type Address, addressText, parseAddress } from './address.js';
export { lacksKeyFile, noKeyFileText } from './age-keys.js';
export {
  type BindAddress,
  exposedHost,
  listenOnEach,
  networkOn,
  parseBind,
} from './bind-addresses.js';
export { commonOptionNames, commonOptionsOf } from './common-options.js';
export { parseDuration } from './duration.js';
export { canonicalHost, isLoopback, isUnspecified, parseHost } from './host.js';
export { limits } from './limits.js';
export { type MemoryShares, memoryShares, memorySharesOf } from './memory-shares.js';
export { defaultText, topicOf } from './option-text.js';
export { parseOption, rangeText } from './option-values.js';
export {
  type CamelCase,
  fieldOf,
  type OptionName,
  type OptionRow,
  type OptionValue,
  optionRows,
  type ServerOptions,
  variableOf,
} from './options.js';
export { outputLimitsOf } from './output-limits.js';
export {
  bucketAddressOf,
  isBackupLocation,
  looksLikeAddress,
  notABackupLocationText,
  notAPathText,
  optionsWithAddresses,
  redactAddress,
  resolveUnlessAddress,
} from './paths.js';
export { olderNames, redisLogLevels, redisParameters } from './redis-parameters.js';
export { checkFor, type PortParameters, Settings, type SettingsChange } from './settings.js';
export { tlsObstacleOf } from './tls-options.js';
