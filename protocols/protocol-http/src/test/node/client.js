'use strict';

// Alibaba's SDK for Node.js at work: node client.js ENDPOINT USER SECRET. It prints a line for each thing that it sees;
// AlibabaNodeSdkIT says what is right.

const { MQClient, MessageProperties } = require('@aliyunmq/mq-http-sdk');

const WAIT_SECONDS = 30;
const client = new MQClient(...process.argv.slice(2));

const say = (...words) => console.log(words.map(it => typeof it === 'string' ? it : JSON.stringify(it)).join(' '));

async function messages() {
  const producer = client.getProducer('instance', 'node');
  const properties = new MessageProperties();
  properties.messageKey('k');
  properties.shardingKey('customer');
  properties.putProperty('p', 'v');
  for (const body of [ '1 <&>', '2' ]) say('sent', (await producer.publishMessage(body, 'a', properties)).code);

  const consumer = client.getConsumer('instance', 'node', 'readers', 'a || b');
  const { body: received } = await consumer.consumeMessageOrderly(2, WAIT_SECONDS);
  for (const it of received) {
    say('got', it.MessageBody, it.MessageTag, it.MessageKey, it.ShardingKey, it.Properties, it.ConsumedTimes);
  }
  say('acknowledged', (await consumer.ackMessage(received.map(it => it.ReceiptHandle))).code);
  const { code, body: errors } = await consumer.ackMessage([ 'made up' ]);
  say('refused', code, errors.map(it => it.ErrorCode));
  await consumer.consumeMessage(1).catch(e => say('nothing', e.Code));
}

async function transactions() {
  const producer = client.getTransProducer('', 'node-transfers', 'shop');
  const half = async body => {
    const properties = new MessageProperties();
    properties.transCheckImmunityTime(1);
    return (await producer.publishMessage(body, '', properties)).body.ReceiptHandle;
  };
  say('committed', (await producer.commit(await half('wanted'))).code);
  await half('unwanted');
  const { body: [ asked ] } = await producer.consumeHalfMessage(16, WAIT_SECONDS);
  say('asked', asked.MessageBody, asked.ConsumedTimes);
  say('rolled back', (await producer.rollback(asked.ReceiptHandle)).code);
  const { body: visible } = await client.getConsumer('', 'node-transfers', 'books').consumeMessage(16, WAIT_SECONDS);
  say('visible', visible.map(it => it.MessageBody));
}

messages().then(transactions).then(
  () => process.exit(),
  e => {
    console.log(e);
    process.exit(1);
  });
