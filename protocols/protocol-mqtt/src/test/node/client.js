// Every transport, version, QoS and kind of session with MQTT.js; prints a line for each.
const mqtt = require('mqtt');

async function once(scheme, protocolVersion, qos, durable) {
  const name = `js-${scheme}-${protocolVersion}-${qos}-${durable}`;
  const url = `${scheme}://127.0.0.1:${process.argv[2]}/mqtt`;
  const properties = protocolVersion === 5 && durable ? { sessionExpiryInterval: 600 } : undefined;
  const options = { protocolVersion, clientId: name, clean: !durable, properties, reconnectPeriod: 0 };
  let got;
  const message = new Promise((resolve) => (got = resolve));
  const listen = () => new Promise((resolve, reject) => {
    const client = mqtt.connect(url, options);
    client.on('message', (path, body, packet) => got(`${path} ${body} ${packet.qos}`));
    client.on('connect', () => resolve(client)).on('error', reject);
  });
  let subscriber = await listen();
  await subscriber.subscribeAsync(`${name}/+`, { qos });
  const away = durable && qos > 0;
  if (away) await subscriber.endAsync();
  const publisher = await mqtt.connectAsync(url, { protocolVersion, reconnectPeriod: 0 });
  await publisher.publishAsync(`${name}/temp`, '21.5', { qos });
  await publisher.endAsync();
  if (away) subscriber = await listen();
  console.log(await message);
  await subscriber.endAsync();
}

(async () => {
  for (const scheme of ['mqtt', 'ws'])
    for (const version of [4, 5])
      for (const qos of [0, 1, 2])
        for (const durable of [false, true]) await once(scheme, version, qos, durable);
})().catch((failure) => {
  console.log(`failed: ${failure.stack}`);
  process.exit(1);
});
