/**
 * The contract of a storage engine, as tests. A conforming engine passes every suite.
 *
 * <p><b>Testing an engine.</b> Describe the engine once as an {@link
 * io.escrowmq.spi.storage.testkit.EngineUnderTest}, and extend {@link
 * io.escrowmq.spi.storage.testkit.contract.WholeContract} to run every suite:
 *
 * <pre>{@code
 * class MyStorageTest extends WholeContract {
 *   @Override
 *   protected EngineUnderTest engine() {
 *     return new MyEngine();
 *   }
 * }
 * }</pre>
 *
 * <table>
 * <caption>The suites</caption>
 * <tr><th>suites</th><th>subject</th></tr>
 * <tr><td>Append, Atomicity, Precondition, Limits</td><td>the semantics of a batch</td></tr>
 * <tr><td>Hold, HoldOrder</td><td>decisions, their retention, queries for holds</td></tr>
 * <tr><td>Read, Index, Table, Listener</td><td>reads and notifications</td></tr>
 * <tr><td>RecordBatches</td><td>entries of a record batch behave like single messages</td></tr>
 * <tr><td>Trim, Retention, Ownership, Health</td><td>maintenance and lifecycle</td></tr>
 * <tr><td>Restart, Concurrency, ManyQueues</td><td>behavior after restarts and under load</td></tr>
 * <tr><td>Model</td><td>random batches, compared with the reference engine</td></tr>
 * <tr><td>Snapshot</td><td>point-in-time state, for backups of an open store</td></tr>
 * <tr><td>Crash</td><td>SIGKILL of a child JVM that writes</td></tr>
 * <tr><td>TornWrite</td><td>damaged log files, for engines that manage their own files</td></tr>
 * <tr><td>DiskFault</td><td>power cuts, failed syncs and full disks, for engines that write through
 * {@link io.escrowmq.spi.storage.Disk}</td></tr>
 * <tr><td>Survival</td><td>the failures that the engine declares its writes to survive</td></tr>
 * <tr><td>PowerCut, not in {@code WholeContract}</td><td>power loss of a disk; needs root</td></tr>
 * </table>
 *
 * <p><b>Differences between engines.</b> No suite is skipped: if an engine declares a feature as
 * unsupported (persistence, push notifications, writing through the given disk), the kit verifies
 * that declaration. Engines may keep old messages up to the size of a segment ({@code
 * retentionSlackBytes}), may return fewer messages than the limits of a read allow, and choose
 * positions and row versions freely. They must not lose, reorder, invent or partially apply
 * anything.
 *
 * <p><b>Randomized suites</b> print their seed, and {@code -Descrowmq.seed=} replays it. For longer
 * runs, set {@code -Descrowmq.model.steps=}, {@code -Descrowmq.crash.rounds=}, {@code
 * -Descrowmq.disk.rounds=}, {@code -Descrowmq.torn.samples=} or {@code -Descrowmq.kit.queues=}.
 * {@code -Descrowmq.campaign=true} damages every byte and bit, unless the samples are set.
 */
@NullMarked
package io.escrowmq.spi.storage.testkit.contract;

import org.jspecify.annotations.NullMarked;
