// Bundles the web console with its view library, so that a browser needs nothing but the server.

import fs from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { licensesOf } from './bundle-libraries.js';

const folder = 'src/monitoring/console/browser';
const source = join(import.meta.dirname, '../..', folder);
const target = join(import.meta.dirname, '..', folder);

await build({
  input: join(source, 'main.tsx'),
  platform: 'browser',
  tsconfig: join(source, 'tsconfig.json'),
  output: {
    file: join(target, 'main.js'),
    minify: true,
    postFooter: ({ moduleIds }) => licensesOf(moduleIds),
  },
});
for (const name of ['index.html', 'style.css']) {
  fs.copyFileSync(join(source, name), join(target, name));
}
