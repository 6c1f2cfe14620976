package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.streams.runtime.resources.ResourceShare;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class SharedResourcesTest {
  private final List<String> slices = new CopyOnWriteArrayList<>();
  private final SharedResources shared =
      new SharedResources(
          1,
          1_000,
          new SharedResources.Listener() {
            @Override
            public void sliceStarted(String application) {
              slices.add("+" + application);
            }

            @Override
            public void sliceEnded(String application) {
              slices.add("-" + application);
            }
          });

  @Test
  void functionsRunWithinASlice() {
    Topology topology = Topology.of("app");
    topology.stream("in", Format.text())
        .keyBy("by", it -> it, Format.text())
        .count("counts")
        .changes((key, count) -> count + slices.get(slices.size() - 1), Format.text())
        .to("out");
    TestStreams streams = TestStreams.of(topology, Instant.EPOCH, it -> it.share(shared));
    streams.send("in", "x");
    streams.crash();
    streams.send("in", "x");
    assertThat(streams.read("out", Format.text())).containsExactly("1+app", "2+app");
    assertThat(slices).endsWith("-app");
  }

  @Test
  void anotherApplicationComputesOnlyDuringAWaitForABroker() {
    ResourceShare one = shared.pool.join("one");
    ResourceShare two = shared.pool.join("two");
    String result =
        one.compute(
            () -> one.await(CompletableFuture.supplyAsync(() -> two.compute(() -> "done"))::join));
    assertThat(result).isEqualTo("done");
    assertThat(slices).containsExactly("+one", "-one", "+two", "-two", "+one", "-one");
  }

  @Test
  void unusedMemoryIsLentAndTakenBack() {
    ResourceShare one = shared.pool.join("one");
    ResourceShare two = shared.pool.join("two");
    assertThat(one.stateLimitBytes(5_000)).isEqualTo(600);
    assertThat(two.stateLimitBytes(100)).isEqualTo(300);
    assertThat(one.stateLimitBytes(600)).isEqualTo(500);
    one.lagging(true);
    assertThat(one.fetchLimitBytes(1)).isEqualTo(200);
    two.lagging(true);
    assertThat(one.fetchLimitBytes(1)).isEqualTo(100);
    two.close();
    assertThat(one.stateLimitBytes(500)).isEqualTo(600);
  }
}
