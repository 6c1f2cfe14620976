package io.escrowmq.server.rest.servers;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.placement.PlacementChange;
import java.util.List;
import java.util.Map;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Adds shards to a running cluster. */
@RestController
@RequiresRole(Role.ADMIN)
@AnsweredBy(AnsweredBy.RouteTarget.FIRST_BROKER)
@RequestMapping("/api/v1/cluster/shards")
record ClusterShardsController(NodeLifecycle lifecycle, ServerAuditRecorder auditRecorder) {

  /**
   * The size to which a cluster grows.
   *
   * @param shards the total number of shards, including the existing ones
   */
  record GrowthRequest(int shards) {}

  /**
   * The size of the cluster.
   *
   * @param addedBrokers the brokers of the new shards; empty if the cluster already had this size
   */
  record GrowthResult(int shards, List<String> addedBrokers) {}

  /**
   * Adds shards, or none if one of them lacks tables or grants. The cluster's status shows when
   * they are served. New topics use them; an existing topic keeps its queues until it is resized.
   */
  @PutMapping
  GrowthResult grow(@RequestBody GrowthRequest request) {
    if (!(lifecycle.require() instanceof ClusterServer cluster)) {
      throw ApiException.conflict(
          "NO_SHARDS",
          "This server's store has no shards, so none can be added",
          "Copy the store to the first shard of a cluster: docs/operating/moving-data.md.");
    }
    PlacementChange growth = new PlacementChange.Grow(request.shards());
    List<String> added =
        cluster.placement().start(growth).newShards().stream()
            .map(it -> cluster.brokerOf(it.shard()))
            .toList();
    if (!added.isEmpty()) {
      auditRecorder.write(
          "cluster.grow",
          cluster.settings().broker().cluster(),
          Map.of("shards", request.shards(), "addedBrokers", added));
    }
    return new GrowthResult(request.shards(), added);
  }
}
