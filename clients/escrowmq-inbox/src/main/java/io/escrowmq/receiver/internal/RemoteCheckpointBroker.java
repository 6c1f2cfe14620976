package io.escrowmq.receiver.internal;

import io.escrowmq.inbox.checkpoint.CheckpointBroker;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.tables.internal.TableOwner;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** Sends a group's checkpoint requests to one broker. Thread-safe. */
final class RemoteCheckpointBroker implements CheckpointBroker {

  private static final long NO_REBUILDS = -1;

  private final CheckpointedGroup group;
  private final String broker;
  private final String member;
  private final boolean canRebuild;
  private final AtomicLong returnedAtMs = new AtomicLong();

  private volatile long rebuildId;

  RemoteCheckpointBroker(
      CheckpointedGroup group, String broker, String member, boolean canRebuild) {
    this.member = member;
    this.canRebuild = canRebuild;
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

  /** Returns the rebuild that the broker has last named, or 0. */
  long rebuildId() {
    return rebuildId;
  }

  /** Reports that this instance has stopped, and returns whether the database may be cleared. */
  boolean awaitRebuild(long id) {
    return ask(frame("AWAIT_REBUILD", id)).field("status").equals(Status.ACCEPTED.name());
  }

  void finishRebuild(long id) {
    InboundFrame _ = ask(frame("FINISH_REBUILD", id));
  }

  private OutboundRequest frame(String action, long rebuild) {
    return new OutboundRequest(ProtocolCodes.EXCHANGE_CHECKPOINT)
        .with("consumerGroup", group.name())
        .with("topic", String.join(",", group.topics()))
        .with("brokerName", broker)
        .with("application", group.application())
        .with("sharesInbox", group.sharesInbox())
        .with("member", member)
        .with("action", action)
        .with("rebuildId", rebuild);
  }

  private InboundFrame ask(OutboundRequest frame) {
    InboundFrame response =
        Wire.await(
            wire()
                .ask(
                    broker, frame, "presenting a checkpoint", Set.of(ProtocolCodes.NOT_SUPPORTED)));
    if (response.code() != ProtocolCodes.SUCCESS) {
      throw Wire.unsupported(CheckpointSupervisor.UNSUPPORTED);
    }
    rebuildId = response.field("rebuildId").isEmpty() ? 0 : response.number("rebuildId");
    return response;
  }

  @Override
  public Response exchange(Request request) {
    Checkpoint checkpoint = request.checkpoint();
    OutboundRequest frame =
        frame(request.action().name(), canRebuild ? 0 : NO_REBUILDS)
            .with("tenant", request.tenant())
            .with("database", request.database())
            .with("epoch", checkpoint.epoch())
            .with("sequence", checkpoint.sequence())
            .with("checkpointId", checkpoint.id())
            .with("positions", checkpoint.positions())
            .with("inboxCleaned", request.inboxCleaned())
            .with("lastProcessedMs", request.lastProcessedMs());
    InboundFrame response = ask(frame);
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
