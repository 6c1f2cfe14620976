package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.testkit.Companion;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies an engine against power loss. A child JVM writes to a store on a {@link PoweredDisk},
 * and the power is cut at a random moment, sometimes while the store is opening. The disk is then
 * mounted again, and the store is compared with the child's output before the cut. At a durability
 * that the engine declares to survive power cuts, no acknowledged batch may be lost. At any other
 * durability, the suite expects some loss; without loss, either the engine declares less than it
 * provides, or the suite cannot detect loss. With all syncs disabled (libeatmydata), data must be
 * lost; otherwise the suite proves nothing.
 *
 * <p>The suite needs Linux, root, loop devices, e2fsprogs and libeatmydata, and fails without them.
 * It is not part of {@link WholeContract} and runs on request ({@code ./mq test --power-cuts}).
 * {@code escrowmq.power.cuts} sets the number of cuts (30 by default). {@code escrowmq.seed}
 * reproduces the batches, but not the moment of the cut. {@code escrowmq.power.file-system=xfs}
 * replaces ext4, and needs xfsprogs.
 */
@Tag("power-cuts")
public abstract class PowerCutContract {

  private static final int CUTS = Integer.getInteger("escrowmq.power.cuts", 30);
  private static final int CONTROL_CUTS = 10;

  /** The disk has room for six copies of the large messages. */
  private static final int LARGE_BYTES_PER_THREAD = 5 << 20;

  private static final String NO_SYNC_LIBRARY = "libeatmydata.so";
  private static final List<Path> LIBRARIES = List.of(Path.of("/usr/lib"), Path.of("/usr/lib64"));

  @TempDir Path scratch;

  /** Returns the engine under test. Its options must not depend on a directory outside the disk. */
  protected abstract EngineUnderTest engine();

  /**
   * Returns the external process, such as a database server, that the engine needs on the same
   * disk; by default none.
   */
  protected Companion companion() {
    return Companion.NONE;
  }

  /**
   * Returns whether some batches have a message of 128 KB to 1.5 MB; by default none has more than
   * 40 KB.
   */
  protected boolean writesLargeMessages() {
    return false;
  }

  @Test
  void durableWritesKeepTheDeclaration() throws IOException {
    verifyDeclaredDurability(Durability.DURABLE);
  }

  @Test
  void writtenWritesKeepTheDeclaration() throws IOException {
    verifyDeclaredDurability(Durability.WRITTEN);
  }

  private void verifyDeclaredDurability(Durability durability) throws IOException {
    try (PowerCutRunner cuts = cuts(durability, Map.of())) {
      if (cuts.isSurvivalDeclared()) {
        cuts.surviveAll(CUTS);
      } else {
        assertThat(cuts.countLoss(CUTS / 2))
            .as(
                "acknowledged batches lost at %s, which the engine does not declare to survive"
                    + " a power cut",
                durability)
            .isPositive();
      }
    }
  }

  /** The negative control: the same power cuts with all syncs disabled. */
  @Test
  void withoutSyncsThereIsLoss() throws IOException {
    Map<String, String> environment = Map.of("LD_PRELOAD", findNoSyncLibrary().toString());
    try (PowerCutRunner cuts = cuts(Durability.DURABLE, environment)) {
      assertThat(cuts.isLossShown(CONTROL_CUTS))
          .as("loss with %s in place of all syncs, in %s cuts", NO_SYNC_LIBRARY, CONTROL_CUTS)
          .isTrue();
    }
  }

  private PowerCutRunner cuts(Durability durability, Map<String, String> variables) {
    Map<String, String> environment = new HashMap<>(variables);
    if (writesLargeMessages()) {
      environment.put(CrashPlan.LARGE_BYTES, Integer.toString(LARGE_BYTES_PER_THREAD));
    }
    long seed = Seeds.seed("PowerCutContract " + engine().provider().id() + " " + durability);
    String name = getClass().getSimpleName().replace("PowerCutIT", "");
    return new PowerCutRunner(
        engine(),
        companion(),
        durability,
        environment,
        new PowerCutRunner.Run(name, scratch, seed));
  }

  private static Path findNoSyncLibrary() throws IOException {
    List<Path> places = new ArrayList<>();
    for (Path libraries : LIBRARIES) {
      if (Files.isDirectory(libraries)) {
        places.addAll(find(libraries));
      }
    }
    if (places.isEmpty()) {
      throw new IOException(
          ("%s not found under %s: it is needed to verify that the power cuts lose unsynced"
                  + " data. Install it, on Debian and Ubuntu with apt-get install libeatmydata1.")
              .formatted(NO_SYNC_LIBRARY, LIBRARIES));
    }
    return places.getFirst();
  }

  private static List<Path> find(Path libraries) throws IOException {
    try (Stream<Path> found =
        Files.find(
            libraries, 3, (path, about) -> path.getFileName().toString().equals(NO_SYNC_LIBRARY))) {
      return found.toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
