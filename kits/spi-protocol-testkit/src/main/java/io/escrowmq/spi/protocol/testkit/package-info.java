/**
 * The contract kit for protocols: the behavior that clients of any protocol may expect, as tests. A
 * conforming protocol passes every suite.
 *
 * <p><b>Testing a protocol.</b> Describe the protocol as a {@link
 * io.escrowmq.spi.protocol.testkit.ProtocolUnderTest}, with a sending and a receiving client, and
 * extend {@link io.escrowmq.spi.protocol.testkit.WholeContract} to run every suite:
 *
 * <pre>{@code
 * class MyProtocolTest extends WholeContract {
 *   @Override
 *   protected List<ProtocolUnderTest> protocols() {
 *     return List.of(new MyProtocol());
 *   }
 * }
 * }</pre>
 *
 * <table>
 * <caption>The suites</caption>
 * <tr><th>suite</th><th>subject</th></tr>
 * <tr><td>Kinds</td><td>each {@link io.escrowmq.spi.protocol.testkit.MessageKind} from every
 * protocol to every other protocol and to itself</td></tr>
 * <tr><td>Order</td><td>messages with the same ordering key, from all protocols</td></tr>
 * <tr><td>Transactions</td><td>visibility only after a commit; repeated decisions</td></tr>
 * <tr><td>Rights</td><td>requests without permission are rejected and store nothing</td></tr>
 * <tr><td>Limits</td><td>oversized bodies and properties</td></tr>
 * <tr><td>Peers</td><td>malformed input, incomplete requests, stalled consumers</td></tr>
 * <tr><td>Life</td><td>a kill and a graceful shutdown of the server</td></tr>
 * </table>
 *
 * <p><b>Differences between protocols.</b> No test is skipped silently: a protocol declares each
 * unsupported feature with a reason, the reason appears in the name of a test, and that test
 * verifies that an attempt is rejected.
 *
 * <p><b>Servers.</b> {@link io.escrowmq.spi.protocol.testkit.KitNodes}, the default, starts nodes
 * with the providers that {@link java.util.ServiceLoader} finds on the test class path, and adds an
 * in-process client of the broker as a further sender and receiver. This needs no separate server
 * and no other protocol. A custom {@link io.escrowmq.spi.protocol.testkit.ServerUnderTest.Source}
 * can provide complete servers, and clients of several protocols at once.
 *
 * <p><b>Run time.</b> The suites spend most of their time waiting. With {@code
 * junit.jupiter.execution.parallel.enabled=true} in {@code junit-platform.properties}, they run in
 * parallel.
 */
@NullMarked
package io.escrowmq.spi.protocol.testkit;

import org.jspecify.annotations.NullMarked;
