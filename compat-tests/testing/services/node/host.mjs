/** The host for Node.js. Its argument is the client library. See ../README.md for the protocol. */
import { createInterface } from 'node:readline';
import './clients.mjs';

class Service {
  isStopping = false;
  stopRequested = new Promise((resolve) => {
    this.stop = () => {
      this.isStopping = true;
      resolve();
    };
  });

  constructor(id, options) {
    this.id = id;
    this.options = options;
  }

  emit(event, detail = '') {
    console.log(`${this.id} ${event} ${detail}`.replaceAll('\n', ' '));
  }

  async run(name) {
    try {
      const { run } = await import(`./${name}.mjs`);
      await run(this);
    } catch (error) {
      this.emit('failed', error);
    }
    this.emit('exited');
  }
}

const services = new Map();

console.log('0 ready');
for await (const line of createInterface({ input: process.stdin })) {
  const { id, command, name, options } = JSON.parse(line);
  if (command === 'run') services.set(id, new Service(id, options));
  const service = services.get(id);
  if (command === 'run') void service.run(name);
  else if (command === 'stop') service.stop();
  else {
    Object.assign(service.options, options);
    service.emit('updated');
  }
}
process.exit();
