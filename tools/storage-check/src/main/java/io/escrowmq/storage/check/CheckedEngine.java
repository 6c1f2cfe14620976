package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * The engine for one run of one contract test. A schema holds only one store, but some tests need
 * two. Such a test gets one store in the checked schema, and one on an H2 database in the test's
 * directory. Thread-safe.
 */
final class CheckedEngine implements EngineUnderTest {

  private static final String NO_FILES = "about an engine's own files and disk; this one has none";

  /** Identifies which of a test's stores is in the checked schema. */
  enum StoreSlot {
    /** The store with which every test begins. */
    FIRST,
    /** The store that a test copies into, or that is written by a process that the test kills. */
    SECOND
  }

  private final CheckedStorageProvider stores;
  private final StoreSlot checked;
  private final Map<String, String> options;
  private final Map<Path, StoreSlot> storeSlots = new HashMap<>();

  CheckedEngine(CheckedStorageProvider stores, StoreSlot checked, Map<String, String> options) {
    this.stores = stores;
    this.checked = checked;
    this.options = options;
  }

  @Override
  public StorageProvider provider() {
    return stores;
  }

  @Override
  public synchronized Map<String, String> options(Path directory) {
    stores.requireRunning();
    if (storeSlots.computeIfAbsent(directory, _ -> free()) == checked) {
      return options;
    }
    String file = directory.toAbsolutePath().resolve("database").toString();
    return Map.of("url", "jdbc:h2:file:" + file, "retention-interval-ms", "0");
  }

  /** Whether the test has requested this store. */
  synchronized boolean used(StoreSlot storeSlot) {
    return storeSlots.containsValue(storeSlot);
  }

  private StoreSlot free() {
    return Stream.of(StoreSlot.values())
        .filter(storeSlot -> !used(storeSlot))
        .findFirst()
        .orElseThrow(() ->
            new IllegalStateException(
                "the test requires a third store, but only two are available"));
  }

  @Override
  public boolean seesTimePass() {
    return true;
  }

  // The following methods concern an engine's own files, which the jdbc engine lacks, so they abort
  // the calling test. With a false or empty result, the test would end early and count as passed.

  @Override
  public boolean watchesDisk() {
    return Assumptions.abort(NO_FILES);
  }

  @Override
  public boolean writesThroughDisk() {
    return Assumptions.abort(NO_FILES);
  }

  @Override
  public List<Path> logFiles(Path directory) {
    return Assumptions.abort(NO_FILES);
  }
}
