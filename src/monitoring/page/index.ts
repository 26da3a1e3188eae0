// The page for a person on a server's HTTP port. See README.md.

export { History } from './history.js';
export { Page, type PageSources } from './page.js';
