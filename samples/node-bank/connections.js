// Connects to the database and to the HTTP port, and reconnects after a failure.
import { setTimeout } from 'node:timers/promises';
import mysql from 'mysql2/promise';
import pg from 'pg';

const CONNECT_TIMEOUT_MS = 10_000;
const RESPONSE_TIMEOUT_MS = 40_000; // longer than a long poll
const RECONNECT_DELAY_MS = 1_000;

const { DATABASE_URL = '', ESCROWMQ_URL = 'http://127.0.0.1:8082', ESCROWMQ_USER, ESCROWMQ_SECRET = '' } = process.env;

/** @typedef {string | number | boolean | null} Value */

/** A connection to PostgreSQL, MySQL or MariaDB, for one task at a time. */
export class Database {
  #connection;

  /** @param {pg.Client | mysql.Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /**
   * Runs a statement, in which every question mark is a parameter.
   * @param {string} sql
   * @param {Value[]} values
   * @returns {Promise<any>} the first row, or undefined
   */
  async query(sql, ...values) {
    if (this.#connection instanceof pg.Client) {
      let position = 0;
      return (await this.#connection.query(sql.replaceAll('?', () => `$${++position}`), values)).rows[0];
    }
    const [rows] = await this.#connection.query(sql, values);
    return Array.isArray(rows) ? rows.flat()[0] : undefined; // a procedure returns an array of results
  }

  /**
   * Calls a stored procedure, and returns its result.
   * @param {string} procedure
   * @param {Value[]} values
   */
  call(procedure, ...values) {
    return this.query(`call ${procedure}(${values.map(() => '?').join(', ')})`, ...values);
  }

  /**
   * Commits after the work, or rolls back if the work fails.
   * @template T
   * @param {() => Promise<T>} work
   */
  async transaction(work) {
    await this.query('begin');
    const result = await work().catch(async (error) => {
      await this.query('rollback');
      throw error;
    });
    await this.query('commit');
    return result;
  }
}

async function connect() {
  // Without a listener, an error of an idle connection would end the process.
  if (DATABASE_URL.startsWith('mysql:')) {
    const options = { uri: DATABASE_URL, connectTimeout: CONNECT_TIMEOUT_MS, stringifyObjects: true };
    return (await mysql.createConnection(options)).on('error', report);
  }
  const client = new pg.Client({ connectionString: DATABASE_URL, connectionTimeoutMillis: CONNECT_TIMEOUT_MS });
  await client.on('error', report).connect();
  return client;
}

/**
 * Runs the work with a new connection to the database that DATABASE_URL names.
 * @param {(db: Database) => Promise<void>} work
 */
export async function withDatabase(work) {
  const connection = await connect();
  try {
    await work(new Database(connection));
  } finally {
    connection.end().catch(report);
  }
}

/**
 * Posts JSON to a route of a consumer group at ESCROWMQ_URL.
 * @param {string} group
 * @param {string} route
 * @param {object} body
 * @returns {Promise<any>} the response
 */
export async function post(group, route, body) {
  const login = Buffer.from(`${ESCROWMQ_USER}:${ESCROWMQ_SECRET}`).toString('base64');
  const response = await fetch(`${ESCROWMQ_URL.replace(/\/$/, '')}/api/v1/groups/${group}/${route}`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...(ESCROWMQ_USER ? { Authorization: `Basic ${login}` } : {}) },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`${group}/${route}: ${response.status} ${await response.text()}`);
  return response.json();
}

/**
 * Logs an error, and returns its description in one line, which is never empty.
 * @param {unknown} error
 */
export function report(error) {
  const text = error instanceof Error ? [error.message || error.name, error.cause ?? ''].join(' ') : String(error);
  console.warn(text);
  return text.trim().replace(/\s+/g, ' ').slice(0, 500) || 'unknown error';
}

/**
 * Repeats the work with its own connection, until the process ends.
 * @param {(db: Database) => Promise<void>} work
 */
export async function repeat(work) {
  for (;;) {
    await withDatabase(async (db) => {
      for (;;) {
        await db.query('select 1'); // no work begins while the database is down
        await work(db);
      }
    }).catch(report);
    await setTimeout(RECONNECT_DELAY_MS);
  }
}
