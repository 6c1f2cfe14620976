package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import java.util.List;

/**
 * The client registration of a {@link NamedBroker}. Wraps each connection in a {@link
 * NamedConnection}.
 */
record NamedGroups(BrokerServices broker, QueueNumberMapping queueNumberMapping)
    implements GroupServices {

  @Override
  public boolean heartbeat(ClientConnection connection, Heartbeat heartbeat) {
    return broker.groups().heartbeat(named(connection), heartbeat);
  }

  @Override
  public void unregister(
      ClientConnection connection, String clientId, String producerGroup, String consumerGroup) {
    broker.groups().unregister(named(connection), clientId, producerGroup, consumerGroup);
  }

  @Override
  public void connectionClosed(ClientConnection connection) {
    broker.groups().connectionClosed(named(connection));
  }

  @Override
  public List<String> members(String consumerGroup) {
    return broker.groups().members(consumerGroup);
  }

  @Override
  public List<String> assignableMembers(String consumerGroup) {
    return broker.groups().assignableMembers(consumerGroup);
  }

  @Override
  public List<String> mixedModeTopics(String consumerGroup) {
    return broker.groups().mixedModeTopics(consumerGroup);
  }

  @Override
  public List<String> sharedClientIds(String consumerGroup) {
    return broker.groups().sharedClientIds(consumerGroup);
  }

  @Override
  public void checkSubscription(String consumerGroup, Subscription subscription) {
    broker.groups().checkSubscription(consumerGroup, subscription);
  }

  @Override
  public PermitRequest.Result permit(PermitRequest request) {
    return broker.groups().permit(request);
  }

  private ClientConnection named(ClientConnection connection) {
    return new NamedConnection(connection, queueNumberMapping);
  }
}
