package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.StorageProvider;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Describes an engine to the contract kit. The kit also verifies that an engine lacks the features
 * that it declares as unsupported. The engine's provider must be found, under its id, by {@link
 * java.util.ServiceLoader} on the test class path, because the crash suite opens the engine in a
 * child JVM.
 */
public interface EngineUnderTest {

  StorageProvider provider();

  /**
   * Returns the engine-specific options for a store in the given directory. Small segments make the
   * suites more thorough.
   */
  default Map<String, String> options(Path directory) {
    return Map.of();
  }

  /** Whether the data survives closing the store. */
  default boolean persistent() {
    return true;
  }

  /** Whether accessing a message of a closed {@link io.escrowmq.spi.storage.MessageBatch} fails. */
  default boolean detectsUseAfterClose() {
    return false;
  }

  /**
   * Returns the number of message bytes that retention may keep although they are eligible for
   * deletion (the size of one or two segments).
   */
  default long retentionSlackBytes() {
    return 0;
  }

  /**
   * Whether retention measures age with {@link io.escrowmq.spi.storage.Maintenance#clock}, so that
   * a wrong wall clock deletes nothing.
   */
  default boolean seesTimePass() {
    return false;
  }

  /**
   * Whether messages are deleted early when the file system of {@link
   * io.escrowmq.spi.storage.StorageContext#disk()} is nearly full.
   */
  default boolean watchesDisk() {
    return false;
  }

  /** Whether an open store can be backed up. */
  default boolean snapshots() {
    return true;
  }

  /**
   * Returns the files that hold acknowledged data, oldest first, for the torn-write suite. Empty if
   * a library manages the engine's files.
   */
  default List<Path> logFiles(Path directory) {
    return List.of();
  }

  /**
   * Whether the write path goes through {@link io.escrowmq.spi.storage.StorageContext#disk()}, so
   * that the kit can simulate a power loss, fail syncs and fill the disk.
   */
  default boolean writesThroughDisk() {
    return false;
  }

  /**
   * Whether a store keeps serving reads after its disk has failed. Return false if another member
   * takes over in that case: the failed store must then reject reads, because the other member may
   * change the data.
   */
  default boolean readsAfterFailure() {
    return true;
  }
}
