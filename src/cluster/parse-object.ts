/** Undefined unless the text is a JSON object. The caller has to check its fields. */
export function parseObject<Expected>(text: string): Expected | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  return typeof parsed === 'object' && parsed !== null ? (parsed as Expected) : undefined;
}
