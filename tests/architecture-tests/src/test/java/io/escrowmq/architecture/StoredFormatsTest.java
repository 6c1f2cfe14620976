package io.escrowmq.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.node.StoreFeatures;
import io.escrowmq.spi.storage.Ownership;
import io.escrowmq.spi.storage.TableOwnership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** Each stored table and format is tested with later releases, and is safe with earlier ones. */
final class StoredFormatsTest {
  private static final Path STORES =
      Repository.ROOT.resolve("tests/compatibility-tests/src/test/resources/stores");
  private static final Path DECLARATIONS = Path.of("src/test/resources/stored-formats.txt");
  private static final Pattern DUMPED_ROW = Pattern.compile("\\.mq_row VALUES \\('([^']+)'");

  /** The last release that does not check {@link StoreFeatures}. All later ones know its tables. */
  private static final String UNCHECKED_RELEASE = "ab151b0";

  @Test
  void everyTableOccursInARecordedStore() throws IOException {
    Set<String> recorded = recordedTables(STORES);
    Set<String> written = writtenTables();

    assertThat(written).as("the tables that BrokerTables finds").containsAll(recorded);
    assertThat(written.stream().filter(table -> !recorded.contains(table)))
        .as(
            "tables in no recorded store: add a StoredFeature, and record a store on PostgreSQL as StoreWriter describes")
        .isEmpty();
  }

  @Test
  void everyNewTableAndFormatDeclaresItsEffectOnEarlierReleases() throws IOException {
    Set<String> found = writtenTables();
    found.removeAll(recordedTables(STORES.resolve(UNCHECKED_RELEASE)));
    found.removeAll(StoreFeatures.CURRENT.descriptions().keySet());
    found.remove(StoreFeatures.TABLE);
    found.addAll(formatConstants());
    List<String> lines =
        Files.readAllLines(DECLARATIONS).stream()
            .filter(it -> !it.isBlank() && !it.startsWith("#"))
            .toList();
    lines.forEach(line -> found.remove(line.split(": ", 2)[0]));

    assertThat(found).as("new tables and formats: see the top of %s", DECLARATIONS).isEmpty();
    String features = String.join("|", StoreFeatures.CURRENT.descriptions().keySet());
    String effect =
        ".+: (%s|not stored|(ignorable|refused), .+|feature (%s))"
            .formatted(UNCHECKED_RELEASE, features);
    assertThat(lines).allMatch(line -> line.matches(effect), effect);
  }

  private static Set<String> writtenTables() throws IOException {
    Set<String> tables = BrokerTables.names();
    if (StoreFeatures.CURRENT.descriptions().isEmpty()) {
      tables.remove(StoreFeatures.TABLE);
    }
    boolean usesLeases =
        BrokerTables.serverClasses()
            .flatMap(type -> type.getMethodCallsFromSelf().stream())
            .anyMatch(call ->
                call.getTargetOwner().isAssignableTo(Ownership.class)
                    && call.getName().equals("acquire"));
    if (!usesLeases) {
      tables.remove(TableOwnership.TABLE);
    }
    return tables;
  }

  private static List<String> formatConstants() {
    return BrokerTables.serverClasses()
        .flatMap(type -> type.getFields().stream())
        .filter(field ->
            field.getRawType().isPrimitive()
                && field.getName().matches("(?!MIN_|MAX_).*(VERSION|FORMAT).*"))
        .flatMap(field ->
            BrokerTables.valueOf(field)
                .map(value ->
                    field.getOwner().getSimpleName() + "." + field.getName() + " = " + value)
                .stream())
        .toList();
  }

  /** Reads the SQL dumps, which show their tables without an engine. */
  private static Set<String> recordedTables(Path folder) throws IOException {
    Set<String> tables = new TreeSet<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(it -> it.toString().endsWith(".zip")).toList()) {
        try (ZipFile store = new ZipFile(file.toFile())) {
          ZipEntry dump = store.getEntry("dump.sql");
          if (dump != null) {
            DUMPED_ROW
                .matcher(new String(store.getInputStream(dump).readAllBytes(), UTF_8))
                .results()
                .forEach(row -> tables.add(row.group(1)));
          }
        }
      }
    }
    return tables;
  }
}
