// Browsers refuse some ports, such as the HTTP ports that `--port 4000` and `--port 8080` lead to.
// `holt start` does not skip them, because scrapers and health checks rely on its choice.

/** The "bad ports" of the Fetch standard above 1023. */
const blockedPorts = [
  1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669,
  6679, 6697, 10080,
];

export function blockedPortWarning(port: number): string | undefined {
  if (!blockedPorts.includes(port)) return undefined;
  return `Browsers block port ${port}. Start the server with another --http-port.`;
}
