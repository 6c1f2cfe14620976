package io.escrowmq.simulation.cluster;

import io.escrowmq.inbox.checkpoint.CheckpointBroker;
import io.escrowmq.simulation.cluster.TransferService.Role;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.tables.internal.TableOwner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Set;

/** Carries a listener's checkpoints to a simulated broker. */
record CheckpointTransport(ClusterClient client, Role role, int shard) implements CheckpointBroker {
  /** Requests the cluster's id. */
  TableOwner cluster(String address) {
    return client
        .attempt(shard, it -> it.offsets().positions().identity())
        .map(it -> TableOwner.reachedAt(List.of(address)).withCluster(it.clusterId()))
        .orElseThrow(() -> new UncheckedIOException(new IOException("the request has failed")));
  }

  @Override
  public CheckpointBroker.Response exchange(CheckpointBroker.Request request) {
    var stored = request.checkpoint();
    CheckpointRequest sent =
        new CheckpointRequest(
            role.group(),
            Set.of(role.input()),
            SimulatedServer.brokerOf(shard),
            request.tenant(),
            request.database(),
            request.member(),
            CheckpointRequest.Action.valueOf(request.action().name()),
            new InboxCheckpoint(stored.epoch(), stored.sequence(), stored.id(), stored.positions()),
            request.inboxCleaned(),
            request.lastProcessedMs(),
            "",
            CheckpointRequest.NO_REBUILDS);
    CheckpointResponse response =
        client
            .attempt(shard, it -> it.offsets().checkpoint(sent))
            .orElseThrow(() -> new UncheckedIOException(new IOException("the request has failed")));
    return new CheckpointBroker.Response(
        CheckpointBroker.Status.valueOf(response.status().name()),
        response.epoch(),
        response.returnedAtMs(),
        response
            .next()
            .map(it ->
                new CheckpointBroker.Checkpoint(
                    it.epoch(), it.sequence(), it.id(), it.positions())));
  }
}
