import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {test} from 'node:test';
import {command} from '../../main/resources/console/app/commands.js';

test('plain names stay as they are', () => {
  assert.equal(command(['group', 'reset'], ['billing'], {to: 'latest'}), './mq group reset --to=latest billing');
});

test('options are switches, values or several values', () => {
  assert.equal(command(['a'], ['b'], {all: '', key: ['1', '2'], tag: undefined, none: []}), './mq a --all --key=1 --key=2 b');
});

test('a name that looks like an option is none', () => {
  assert.equal(command(['topic', 'delete'], ['--yes']), "./mq topic delete -- '--yes'");
});

test('a shell hands on what somebody wrote, and does nothing of it', () => {
  for (const text of [
    'ticket 7: booked',
    "it's $(date) `date` $HOME \\ \" ! * ~ ; & | <b> #",
    "\u0003date\r\n\u001b[2J it's \\",
    '',
    '转账',
  ]) {
    const line = command(['tx', 'commit'], [text || 'x'], {reason: text || 'x'}).replace('./mq', "printf '%s\\0'");
    const said = execFileSync('bash', ['--norc', '-c', line], {
      env: {LC_ALL: 'C.UTF-8', PATH: process.env.PATH},
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    assert.deepEqual(said.toString().split('\0'), ['tx', 'commit', `--reason=${text || 'x'}`, text || 'x', '']);
  }
});
