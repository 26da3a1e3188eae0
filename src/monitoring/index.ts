// What a server shows of itself at its HTTP port: health, metrics and a page. See README.md.

export { Monitor } from './monitor.js';
