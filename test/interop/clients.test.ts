// Client libraries and tools, unchanged. Their suites share one cluster.

import './clients/ioredis.js';
import './clients/node-redis.js';
import './clients/redis-cli.js';
import './clients/redis-benchmark.js';
import './clients/socket-io.js';
import './clients/other-languages.js';
