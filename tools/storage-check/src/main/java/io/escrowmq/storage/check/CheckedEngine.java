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
 * The engine as one run of one test sees it. A schema has room for one store, and some tests need
 * two: the other one is then of the same engine on H2, in the test's directory. Thread-safe.
 */
final class CheckedEngine implements EngineUnderTest {

  private static final String NO_FILES = "about an engine's own files and disk; this one has none";

  /** Which store of a test is in the checked schema. */
  enum Place {
    /** The one that every test begins with. */
    FIRST,
    /** The one that a test copies into, or has a process write that it kills. */
    SECOND
  }

  private final CheckedStores stores;
  private final Place checked;
  private final Map<String, String> options;
  private final Map<Path, Place> places = new HashMap<>();

  CheckedEngine(CheckedStores stores, Place checked, Map<String, String> options) {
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
    if (places.computeIfAbsent(directory, _ -> free()) == checked) {
      return options;
    }
    String file = directory.toAbsolutePath().resolve("database").toString();
    return Map.of("url", "jdbc:h2:file:" + file, "retention-interval-ms", "0");
  }

  /** True if the test has asked for this store. */
  synchronized boolean used(Place place) {
    return places.containsValue(place);
  }

  private Place free() {
    return Stream.of(Place.values())
        .filter(place -> !used(place))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("the test wants a third store"));
  }

  @Override
  public boolean seesTimePass() {
    return true;
  }

  // A test that asks one of the following would end at a "no", and count as passed.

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
