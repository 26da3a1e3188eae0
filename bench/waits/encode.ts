import { Buffer } from 'node:buffer';
import type { Commands } from './cases.js';

export function encode(commands: Commands): Buffer {
  const bulk = (arg: string): string => `$${arg.length}\r\n${arg}\r\n`;
  return Buffer.concat(
    commands.map((args) => Buffer.from(`*${args.length}\r\n${args.map(bulk).join('')}`)),
  );
}
