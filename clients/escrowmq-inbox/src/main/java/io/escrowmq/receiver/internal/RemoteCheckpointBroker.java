package io.escrowmq.receiver.internal;

import io.escrowmq.inbox.checkpoint.CheckpointBroker;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.tables.internal.TableOwner;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** Sends a group's checkpoint requests to one broker. Thread-safe. */
final class RemoteCheckpointBroker implements CheckpointBroker {

  private final CheckpointedGroup group;
  private final String broker;
  private final AtomicLong returnedAtMs = new AtomicLong();

  RemoteCheckpointBroker(CheckpointedGroup group, String broker) {
    this.group = group;
    this.broker = broker;
  }

  private Wire wire() {
    return new Wire(group.client().get());
  }

  /** Returns the broker's time of the group's last return, or 0. */
  long returnedAtMs() {
    return returnedAtMs.get();
  }

  /** Requests the cluster's id each time, because a server can be replaced at its address. */
  TableOwner cluster() {
    StoreIdentity store =
        Wire.await(wire().storeIdentity(broker))
            .orElseThrow(() -> Wire.unsupported(CheckpointSupervisor.UNSUPPORTED));
    return TableOwner.reachedAt(ClientLogin.of(group.client().get()).nameServers())
        .withCluster(store.clusterId());
  }

  @Override
  public Response exchange(Request request) {
    Checkpoint checkpoint = request.checkpoint();
    OutboundRequest frame =
        new OutboundRequest(ProtocolCodes.EXCHANGE_CHECKPOINT)
            .with("consumerGroup", group.name())
            .with("topic", String.join(",", group.topics()))
            .with("brokerName", broker)
            .with("tenant", request.tenant())
            .with("database", request.database())
            .with("application", group.application())
            .with("member", request.member())
            .with("action", request.action().name())
            .with("epoch", checkpoint.epoch())
            .with("sequence", checkpoint.sequence())
            .with("checkpointId", checkpoint.id())
            .with("positions", checkpoint.positions())
            .with("inboxCleaned", request.inboxCleaned())
            .with("lastProcessedMs", request.lastProcessedMs());
    InboundFrame response =
        Wire.await(
            wire().ask(
                    broker, frame, "presenting a checkpoint", Set.of(ProtocolCodes.NOT_SUPPORTED)));
    if (response.code() != ProtocolCodes.SUCCESS) {
      throw Wire.unsupported(CheckpointSupervisor.UNSUPPORTED);
    }
    long epoch = response.number("epoch");
    return new Response(
        Status.valueOf(response.field("status")),
        epoch,
        returnedAtMs.accumulateAndGet(response.number("returnedAtMs"), Math::max),
        Optional.of(response.field("positions"))
            .filter(it -> !it.isEmpty())
            .map(it ->
                new Checkpoint(
                    epoch, response.number("sequence"), response.number("checkpointId"), it)));
  }
}
