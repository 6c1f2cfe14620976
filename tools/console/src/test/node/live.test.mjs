import assert from 'node:assert/strict';
import {mock, test} from 'node:test';

/** What a browser has and this does not: a page that somebody looks at, and streams that a test feeds. */
class Stream extends EventTarget {
  static CLOSED = 2;
  static opened = [];

  constructor(address) {
    super();
    this.address = address;
    this.readyState = 1;
    Stream.opened.push(this);
  }

  close() {
    this.readyState = Stream.CLOSED;
  }

  say(type, data) {
    this.dispatchEvent(Object.assign(new Event(type), {data: JSON.stringify(data)}));
  }
}

test('a stream that fell silent is opened anew, one that goes on stays', async () => {
  mock.timers.enable({apis: ['setTimeout', 'setInterval', 'Date']});
  const document = Object.assign(new EventTarget(), {hidden: false});
  Object.assign(globalThis, {EventSource: Stream, document, addEventListener: () => {}});
  const {session} = await import('../../main/resources/console/app/api.js');
  const {points, watchLive} = await import('../../main/resources/console/app/live.js');
  session.set({asked: false, roles: []});
  const leave = watchLive();
  const [first] = Stream.opened;
  first.say('history', {points: [{at: 'a'}]});
  for (let seconds = 0; seconds < 60; seconds += 2) {
    mock.timers.tick(2000);
    first.say('point', {at: 'b'});
  }
  assert.equal(Stream.opened.length, 1);
  assert.equal(points.get().length, 31);
  mock.timers.tick(20_000);
  assert.equal(first.readyState, Stream.CLOSED);
  assert.equal(Stream.opened.length, 2);
  leave();
  mock.timers.tick(60_000);
  assert.equal(Stream.opened.length, 2);
  mock.timers.reset();
});
