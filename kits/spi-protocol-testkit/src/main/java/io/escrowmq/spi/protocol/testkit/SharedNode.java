package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.NodeSettings;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** A node in the test's own JVM that keeps messages in memory. */
final class SharedNode implements ServerUnderTest.Shared {

  private final EscrowNode node;
  private final Path directory;

  SharedNode(NodeSettings settings, Path directory) {
    this.directory = directory;
    this.node = EscrowNode.start(settings);
  }

  @Override
  public InetSocketAddress address(String role) {
    return Optional.ofNullable(node.endpoints().get(role))
        .orElseThrow(
            () -> new AssertionError("no listener has the role " + role + ": " + node.endpoints()));
  }

  @Override
  public Login administrator() {
    return KitNodes.ADMINISTRATOR;
  }

  @Override
  public void addUser(Login login, Map<String, String> permissions) {
    BrokerServices broker = node.services();
    broker.authority().users().create(KitNodes.user(login, User.Type.NORMAL));
    List<PolicyEntry> entries =
        permissions.entrySet().stream()
            .map(permission -> entry(permission.getKey(), permission.getValue()))
            .toList();
    broker.authority().acls().put(new Acl(login.user(), entries, List.of()));
  }

  private static PolicyEntry entry(String resource, String action) {
    return new PolicyEntry(
        ResourcePattern.parse(resource).orElseThrow(),
        Set.of(Action.of(action).orElseThrow()),
        List.of(),
        PolicyEntry.Decision.ALLOW);
  }

  @Override
  public long messages(String topic) {
    return node.services()
        .topics()
        .route(topic)
        .map(found ->
            IntStream.range(0, found.readQueues())
                .mapToObj(queue -> node.services().offsets().bounds(new QueueId(topic, queue)))
                .mapToLong(SharedNode::count)
                .sum())
        .orElse(0L);
  }

  private static long count(QueueBounds bounds) {
    return bounds.max() - bounds.min();
  }

  @Override
  public List<ProtocolUnderTest> others() {
    return List.of(new InProcessProtocol(node.services()));
  }

  @Override
  public void close() {
    node.close();
    KitNodes.delete(directory);
  }
}
