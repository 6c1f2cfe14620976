import { PrismaMariaDb } from '@prisma/adapter-mariadb';
import { PrismaPg } from '@prisma/adapter-pg';

const COLUMNS = {
  escrow_inbox_begin: ['is_new'], escrow_step_begin: ['action', 'answer', 'reserved'],
  escrow_inbox_receipt: ['receipt'], escrow_step_receipt: ['receipt'], escrow_verify: ['report'],
};
const resultOf = (procedure, [row = {}]) => {
  const values = Object.values(row).flat();
  return Object.fromEntries((COLUMNS[procedure] ?? []).map((name, i) => [name, values[i]]));
};

/** Runs the work with the sample's database interface on Prisma. */
export async function withPrisma(work, byPosition = true) {
  const url = process.env.DATABASE_URL;
  const mysql = url.startsWith('mysql:');
  const { PrismaClient } = await import(`./node_modules/.prisma/${mysql ? 'mysql' : 'postgresql'}/index.js`);
  const prisma = new PrismaClient({ adapter: mysql ? new PrismaMariaDb(url) : new PrismaPg(url) });
  let current;
  const query = (sql, ...values) => {
    let position = 0;
    return current.$queryRawUnsafe(mysql ? sql : sql.replaceAll('?', () => `$${++position}`), ...values);
  };
  const call = async (procedure, ...values) => {
    const rows = await query(`call ${procedure}(${values.map(() => '?').join(', ')})`, ...values);
    return byPosition ? resultOf(procedure, rows) : rows[0];
  };
  const transaction = (body) => prisma.$transaction((tx) => {
    current = tx;
    return body();
  }, { maxWait: 60_000, timeout: 60_000 });
  await work({ query, call, transaction }).finally(() => prisma.$disconnect());
}
