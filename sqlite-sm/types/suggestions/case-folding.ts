// Case folding with a fixed table. Folded strings are stored, so they must not depend on the
// Unicode version of the runtime, and the table must never change.

/**
 * The one-to-one mappings of Unicode 17 to upper and then to lower case, without the Turkish i's.
 * Each range is `first:its result[:last[:step]]`, in hexadecimal.
 */
const ranges = `
  41:61:5a b5:3bc c0:e0:d6 d8:f8:de 100:101:12e:2 132:133:136:2 139:13a:147:2 14a:14b:176:2 178:ff
  179:17a:17d:2 17f:73 181:253 182:183:184:2 186:254 187:188 189:256:18a 18b:18c 18e:1dd 18f:259
  190:25b 191:192 193:260 194:263 196:269 197:268 198:199 19c:26f 19d:272 19f:275 1a0:1a1:1a4:2
  1a6:280 1a7:1a8 1a9:283 1ac:1ad 1ae:288 1af:1b0 1b1:28a:1b2 1b3:1b4:1b5:2 1b7:292 1b8:1b9
  1bc:1bd 1c4:1c6 1c5:1c6 1c7:1c9 1c8:1c9 1ca:1cc 1cb:1cc:1db:2 1de:1df:1ee:2 1f1:1f3
  1f2:1f3:1f4:2 1f6:195 1f7:1bf 1f8:1f9:21e:2 220:19e 222:223:232:2 23a:2c65 23b:23c 23d:19a
  23e:2c66 241:242 243:180 244:289 245:28c 246:247:24e:2 345:3b9 370:371:372:2 376:377 37f:3f3
  386:3ac 388:3ad:38a 38c:3cc 38e:3cd:38f 391:3b1:3a1 3a3:3c3:3ab 3c2:3c3 3cf:3d7 3d0:3b2 3d1:3b8
  3d5:3c6 3d6:3c0 3d8:3d9:3ee:2 3f0:3ba 3f1:3c1 3f4:3b8 3f5:3b5 3f7:3f8 3f9:3f2 3fa:3fb
  3fd:37b:3ff 400:450:40f 410:430:42f 460:461:480:2 48a:48b:4be:2 4c0:4cf 4c1:4c2:4cd:2
  4d0:4d1:52e:2 531:561:556 10a0:2d00:10c5 10c7:2d27 10cd:2d2d 13a0:ab70:13ef 13f0:13f8:13f5
  1c80:432 1c81:434 1c82:43e 1c83:441:1c84 1c85:442 1c86:44a 1c87:463 1c88:a64b 1c89:1c8a
  1c90:10d0:1cba 1cbd:10fd:1cbf 1e00:1e01:1e94:2 1e9b:1e61 1e9e:df 1ea0:1ea1:1efe:2 1f08:1f00:1f0f
  1f18:1f10:1f1d 1f28:1f20:1f2f 1f38:1f30:1f3f 1f48:1f40:1f4d 1f59:1f51:1f5f:2 1f68:1f60:1f6f
  1f88:1f80:1f8f 1f98:1f90:1f9f 1fa8:1fa0:1faf 1fb8:1fb0:1fb9 1fba:1f70:1fbb 1fbc:1fb3 1fbe:3b9
  1fc8:1f72:1fcb 1fcc:1fc3 1fd8:1fd0:1fd9 1fda:1f76:1fdb 1fe8:1fe0:1fe9 1fea:1f7a:1feb 1fec:1fe5
  1ff8:1f78:1ff9 1ffa:1f7c:1ffb 1ffc:1ff3 2126:3c9 212a:6b 212b:e5 2132:214e 2160:2170:216f
  2183:2184 24b6:24d0:24cf 2c00:2c30:2c2f 2c60:2c61 2c62:26b 2c63:1d7d 2c64:27d 2c67:2c68:2c6b:2
  2c6d:251 2c6e:271 2c6f:250 2c70:252 2c72:2c73 2c75:2c76 2c7e:23f:2c7f 2c80:2c81:2ce2:2
  2ceb:2cec:2ced:2 2cf2:2cf3 a640:a641:a66c:2 a680:a681:a69a:2 a722:a723:a72e:2 a732:a733:a76e:2
  a779:a77a:a77b:2 a77d:1d79 a77e:a77f:a786:2 a78b:a78c a78d:265 a790:a791:a792:2 a796:a797:a7a8:2
  a7aa:266 a7ab:25c a7ac:261 a7ad:26c a7ae:26a a7b0:29e a7b1:287 a7b2:29d a7b3:ab53
  a7b4:a7b5:a7c2:2 a7c4:a794 a7c5:282 a7c6:1d8e a7c7:a7c8:a7c9:2 a7cb:264 a7cc:a7cd:a7da:2
  a7dc:19b a7f5:a7f6 ff21:ff41:ff3a 10400:10428:10427 104b0:104d8:104d3 10570:10597:1057a
  1057c:105a3:1058a 1058c:105b3:10592 10594:105bb:10595 10c80:10cc0:10cb2 10d50:10d70:10d65
  118a0:118c0:118bf 16e40:16e60:16e5f 16ea0:16ebb:16eb8 1e900:1e922:1e921`;

let table: Map<number, number> | undefined;

function readTable(): Map<number, number> {
  const results = new Map<number, number>();
  for (const range of ranges.trim().split(/\s+/)) {
    const numbers = range.split(':').map((digits) => Number.parseInt(digits, 16));
    const [first, result, last = first, step = 1] = numbers as [number, number, ...number[]];
    for (let code = first; code <= last; code += step) results.set(code, code - first + result);
  }
  return results;
}

export function foldCase(text: string): string {
  if (/^[ -~]*$/.test(text)) return text.toLowerCase();
  table ??= readTable();
  let folded = '';
  for (const character of text) {
    const result = table.get(character.codePointAt(0)!);
    folded += result === undefined ? character : String.fromCodePoint(result);
  }
  return folded;
}
