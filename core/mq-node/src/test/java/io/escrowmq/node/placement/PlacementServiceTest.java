package io.escrowmq.node.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.ShardLeases;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorePlacement;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.placement.PlacementChange.Grow;
import io.escrowmq.spi.storage.placement.PlacementPlan;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.spi.storage.placement.PlacementReport.MoveProgress;
import io.escrowmq.spi.storage.placement.PlacementReport.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PlacementServiceTest {

  private final List<PlacementChange> started = new ArrayList<>();
  private int leasedShards = 1;
  private boolean hasCatalog = true;

  private PlacementService service(StorePlacement store) {
    return new PlacementService(new Store(store, new Leases()), () -> hasCatalog, 8);
  }

  @Test
  void aDatabaseGrowsThroughItsLeasesAndMovesNothing() {
    PlacementService service = service(StorePlacement.NONE);

    assertThat(service.plan(new Grow(3)).newShards()).extracting("shard").containsExactly(1, 2);
    assertThat(leasedShards).isOne();
    assertThat(service.start(new Grow(3)).newShards()).hasSize(2);
    assertThat(leasedShards).isEqualTo(3);
    assertThatThrownBy(() -> service.start(new PlacementChange.CancelMoves(0)))
        .hasMessageContaining("no replicas");
  }

  @Test
  void aReplicatedStoreIsChangedOnlyByAValidGrowth() {
    PlacementService service = service(new Replicated());

    assertThatThrownBy(() -> service.start(new Grow(0))).hasMessageContaining("cannot have 0");
    assertThatThrownBy(() -> service.start(new Grow(9))).hasMessageContaining("cannot have 9");
    hasCatalog = false;
    assertThatThrownBy(() -> service.plan(new Grow(2))).hasMessageContaining("no catalog");
    assertThat(service.start(new Grow(1)).newShards()).isEmpty();
    assertThat(started).isEmpty();

    hasCatalog = true;
    PlacementPlan _ = service.start(new Grow(2));
    assertThat(started).containsExactly(new Grow(2));
    assertThat(leasedShards).isOne();
  }

  @Test
  void aCancellationListsTheMovesThatHaveNotReachedTheVote() {
    assertThat(service(new Replicated()).plan(new PlacementChange.CancelMoves(0)).moves())
        .containsExactly(new PlacementPlan.Move(0, "", "c:1", 0));
  }

  private record Store(StorePlacement placement, ShardLeases leases) implements SharedStore {
    @Override
    public ServerRegister register() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Storage open(ShardLeases.ShardLease lease) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Tables tables(int shard) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  private final class Replicated implements StorePlacement {
    @Override
    public Optional<PlacementReport> report() {
      PlacementReport.Shard shard =
          new PlacementReport.Shard(
              0,
              List.of("a:1"),
              0,
              List.of(
                  new MoveProgress("", "b:1", Phase.SWITCHING, 0, 0),
                  new MoveProgress("", "c:1", Phase.WAITING, 0, 0)));
      return Optional.of(new PlacementReport(false, 1, List.of(), List.of(shard)));
    }

    @Override
    public PlacementPlan plan(PlacementChange change) {
      return new PlacementPlan(List.of(), List.of(), List.of(), List.of());
    }

    @Override
    public PlacementPlan start(PlacementChange change) {
      started.add(change);
      return plan(change);
    }
  }

  private final class Leases implements ShardLeases {
    @Override
    public List<ShardState> shards() {
      return IntStream.range(0, leasedShards)
          .mapToObj(shard -> new ShardState(shard, "", 0, "", false))
          .toList();
    }

    @Override
    public void grow(int shards) {
      leasedShards = shards;
    }

    @Override
    public Optional<ShardLease> acquire(int shard, String server, Duration timeToLive) {
      return Optional.empty();
    }

    @Override
    public boolean renew(ShardLease lease, String address, Duration timeToLive) {
      return false;
    }

    @Override
    public void release(ShardLease lease) {}
  }
}
