/**
 * The storage engine for relational databases. It has the same contract as the commitlog, with
 * tables that a database administrator can read, back up and audit.
 *
 * <p><b>Where to start.</b> {@code JdbcStorage} assembles the components. A write is prepared on
 * the caller's thread and enters {@code JobQueue}. {@code GroupCommitWriter}, a single thread,
 * takes all pending writes as one group. {@code GroupBatchEvaluator} evaluates each batch against
 * the holds and rows in {@code WriterStateCache} or in the database, and {@code GroupFlusher}
 * writes the group with a few set-based statements, which share a request ({@code
 * StatementPipeline}), and one commit. {@code WriterSession} is the writer's connection and
 * represents ownership of the store. Every transaction adds the row of its group to {@code
 * mq_group} ({@code GroupLog}). That insert fails if another server has advanced the store, which
 * fences a former owner, and after a lost connection the row shows whether the commit happened.
 * Reads go through {@code ReaderPool}; queue bounds ({@code QueueHeadCache}) and the newest
 * messages ({@code TailCache}) come from memory. {@code WriteDeadlineWatchdog} fails writes while
 * the database hangs.
 *
 * <p>On PostgreSQL, messages are stored in partitions ({@code JdbcBucket}). {@code BucketRotation}
 * creates the next one and switches the writer to it, {@code JdbcRetentionTask} drops the oldest as
 * a whole, and {@code BucketFinder} directs readers to the right one.
 *
 * <p>The engine avoids rows that every commit updates, and scans that start among deleted rows.
 * While an old snapshot is open, the database retains every old row version, so such updates and
 * scans would get steadily slower.
 *
 * <p>The classes that need no JDBC are in the module {@code database-store}. Each package here
 * depends only on those named before it: {@code rows}, {@code database} (where a {@code SqlDialect}
 * holds the differences between databases), {@code buckets}, then {@code writing} and {@code
 * intake}, then this one. The tables are described in {@code docs/internals/formats/jdbc.md}.
 */
@NullMarked
package io.escrowmq.storage.jdbc;

import org.jspecify.annotations.NullMarked;
