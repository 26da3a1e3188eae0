// Figures and names as a person reads them. The console uses this file in the browser.

type SlotRange = readonly [first: number, last: number];

const listedMax = 5;

export function bytesText(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const at = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** at;
  return `${value.toFixed(at > 0 && value < 10 ? 1 : 0)} ${units[at]}`;
}

export function durationText(seconds: number): string {
  if (seconds < 90) return `${Math.round(Math.max(0, seconds))} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86_400)} days`;
}

export function lagText(ms: number): string {
  return ms < 1000 ? `${ms} ms` : durationText(ms / 1000);
}

/** Not by `Intl`, whose first use loads megabytes into the server. */
export function countText(count: number): string {
  return `${Math.round(count)}`.replace(/\B(?=(\d{3})+$)/g, ',');
}

export function percentText(share: number): string {
  return `${Math.round(100 * share)} %`;
}

/** `1 group`, `1,000 groups`. */
export function counted(count: number, noun: string): string {
  return `${countText(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** `server 2`, `servers 1 and 3`, `groups 1, 2, 3, 4, 5 and 95 more`. */
export function listed(noun: string, numbers: readonly number[]): string {
  if (numbers.length === 1) return `${noun} ${numbers[0]}`;
  const isCut = numbers.length > listedMax + 1;
  const first = numbers.slice(0, isCut ? listedMax : -1);
  const last = isCut ? `${countText(numbers.length - listedMax)} more` : numbers.at(-1);
  return `${noun}s ${first.join(', ')} and ${last}`;
}

/** As `listed`, at the beginning of a sentence and with the verb that fits. */
export function subject(
  noun: string,
  numbers: readonly number[],
  one: string,
  many: string,
): string {
  const text = `${listed(noun, numbers)} ${numbers.length === 1 ? one : many}`;
  return text[0]!.toUpperCase() + text.slice(1);
}

export function slotCountOf(slots: readonly SlotRange[]): number {
  return slots.reduce((count, [first, last]) => count + last - first + 1, 0);
}

export function slotsText(slots: readonly SlotRange[]): string {
  if (slots.length === 0) return 'none';
  if (slots.length > 2) return `${countText(slotCountOf(slots))} in ${slots.length} ranges`;
  return slots.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(', ');
}

/**
 * Text that a client has chosen, cut. Characters that are invisible, or that turn the direction of
 * the text around them, are shown by their numbers.
 */
export function visibleText(text: string, lengthMax: number): string {
  const characters = [...text.slice(0, 2 * lengthMax + 1)];
  const shown = characters
    .slice(0, lengthMax)
    .join('')
    .replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (character) => {
      const digits = character.codePointAt(0)!.toString(16);
      return digits.length <= 2 ? `\\x${digits.padStart(2, '0')}` : `\\u{${digits}}`;
    });
  return characters.length > lengthMax ? `${shown}…` : shown || '""';
}
