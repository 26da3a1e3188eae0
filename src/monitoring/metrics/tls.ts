// INFO tls: how long certificates are valid. The names are those of Valkey 9.1.

import type { ServerContext, Validity } from '../../frontend/index.js';
import type { MetricSection } from './metric.js';

function secondsLeft({ nowMs }: ServerContext, validity: Validity | undefined): number {
  return validity === undefined ? 0 : Math.floor((validity.toMs - nowMs()) / 1000);
}

export const tlsSection: MetricSection = {
  title: 'TLS',
  metrics: [
    {
      name: 'tls_server_cert_expires_in_seconds',
      meaning: "Until the server's certificate expires; negative afterwards, 0 without one",
      read: (context) => secondsLeft(context, context.process.certificates?.present.validity),
    },
    {
      name: 'tls_ca_cert_expires_in_seconds',
      meaning: 'The same for the certificate in `tls-ca-cert-file` that expires first',
      read: (context) =>
        secondsLeft(context, context.process.certificates?.present.authorityValidity),
    },
  ],
};
