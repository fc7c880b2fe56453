globalThis.addressAtSetup = process.env.KAFKA_BROKERS;
