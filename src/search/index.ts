export { commitInAll } from './catalog-commit.js';
export { type ClientCall, randomToken, type SearchClient, type SearchContext } from './context.js';
export { SearchCoordinator, type SearchCoordinatorOptions } from './coordinator.js';
