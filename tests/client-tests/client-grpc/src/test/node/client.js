'use strict';

// The official Node.js client at work: node client.js SCENARIO ENDPOINTS TOPIC GROUP. It prints a line for each thing that it
// sees; the client's own log goes to the standard error. NodeClientIT and TimeoutIT say what is right.

const { createInterface } = require('node:readline');
const { ConsumeResult, Producer, PushConsumer, SimpleConsumer } = require('rocketmq-client-nodejs');
const { TransactionResolution } = require('rocketmq-client-nodejs/proto/apache/rocketmq/v2/definition_pb');

const [ scenario, endpoints, topic, consumerGroup ] = process.argv.slice(2);

const log = (...words) => console.error(...words);
const logger = { info: log, warn: log, error: log, debug() {} };
const options = { endpoints, logger, requestTimeout: 20000 };

const say = (...words) => console.log(words.map(it => typeof it === 'string' ? it : JSON.stringify(it)).join(' '));

async function started(client) {
  await client.startup();
  return client;
}

/** Says how a call fails that must not succeed. */
async function refused(what, call) {
  try {
    await call();
    say('accepted', what);
  } catch (e) {
    say('refused', what, e.name, e.code);
  }
}

/** Every kind of message, and the ends that a transaction can have. */
async function produce() {
  const asked = [];
  const checker = {
    async check(message) {
      const body = message.body.toString();
      asked.push(body);
      say('asked', body);
      return [ 'committed', 'forgotten' ].includes(body) ? TransactionResolution.COMMIT : TransactionResolution.ROLLBACK;
    },
  };
  const producer = await started(new Producer({ ...options, topics: [ topic ], checker }));
  const send = (body, more = {}, transaction = undefined) =>
    producer.send({ topic, body: Buffer.from(body), ...more }, transaction);

  const { messageId } = await send('normal', { tag: 'a', keys: [ 'k1', 'k2' ], properties: new Map([[ 'p', 'v' ]]) });
  say('sent', messageId);
  for (const body of [ 'first', 'second', 'third' ]) await send(body, { messageGroup: 'g' });
  const never = await send('recalled', { delay: 60000 });
  say('recalled', (await producer.recallMessage(topic, never.recallHandle)).messageId === never.messageId);
  await send('delayed', { delay: 1000 });

  const begun = async body => {
    const transaction = producer.beginTransaction();
    await send(body, {}, transaction);
    return transaction;
  };
  await begun('forgotten');
  await begun('forgotten and wrong');
  await (await begun('committed')).commit();
  const wrong = await begun('rolled back');
  await wrong.rollback();
  await refused('commit after rollback', () => wrong.commit());
  await refused('tag', () => send('bad tag', { tag: 'a|b' }));
  while (asked.filter(it => it.startsWith('forgotten')).length < 2) await new Promise(done => setTimeout(done, 50));
  await producer.shutdown();
}

/** Sends each line that it reads, with little patience; it has more when it starts. */
async function send() {
  const producer = await started(new Producer({ ...options, topics: [ topic ], maxAttempts: 1 }));
  for await (const line of createInterface({ input: process.stdin })) {
    // Only the send that is meant to time out gets a short timeout.
    producer.requestTimeout = line === 'meanwhile' ? 1000 : options.requestTimeout;
    try {
      await producer.send({ topic, body: Buffer.from(line) });
      say('sent', line);
    } catch (e) {
      say('refused', line, e.name, e.code);
    }
  }
}

/** Takes a message, gives it back, takes it again, and then waits in vain. */
async function receive() {
  const subscriptions = new Map([[ topic, 'a' ]]);
  const consumer = await started(new SimpleConsumer({ ...options, consumerGroup, subscriptions, awaitDuration: 1000 }));
  const next = async () => {
    for (;;) {
      const [ message ] = await consumer.receive(1, 60000);
      if (message) return message;
    }
  };
  const message = await next();
  const { body, tag, keys, properties, corrupted, deliveryAttempt } = message;
  say('got', body.toString(), tag, keys, Object.fromEntries(properties), corrupted === true, deliveryAttempt);
  const before = Object.assign(Object.create(Object.getPrototypeOf(message)), message);
  await consumer.changeInvisibleDuration(message, 10);
  const again = await next();
  say('got', again.body.toString(), again.deliveryAttempt);
  await refused('old receipt', () => consumer.ack(before));
  await consumer.ack(again);
  say('left', (await consumer.receive(1, 60000)).length);
  await consumer.shutdown();
}

/** Whatever comes, until nobody listens any more. Fails once with what is called bad. */
async function push() {
  const failed = new Set();
  const messageListener = {
    async consume(message) {
      const body = message.body.toString();
      say('got', body);
      if (!body.startsWith('bad') || failed.has(body)) return ConsumeResult.SUCCESS;
      failed.add(body);
      return ConsumeResult.FAILURE;
    },
  };
  await started(new PushConsumer({ ...options, consumerGroup, subscriptions: new Map([[ topic, '*' ]]), messageListener }));
}

// Nobody listens any more.
process.stdin.on('end', () => process.exit());
if (scenario !== 'send') process.stdin.resume();

({ produce, send, receive, push })[scenario]().then(
  () => scenario === 'push' || process.exit(),
  e => {
    console.error(e);
    process.exit(1);
  });
