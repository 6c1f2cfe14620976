package io.escrowmq.storage.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.ScratchStores;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks an engine whose database is a folder, with a subfolder for each schema. */
public final class PluginCheckRunTest {

  private static final String TOKEN = "correct-horse";

  @TempDir private Path database;
  @TempDir private Path reports;

  @Test
  void testsRunInTemporaryStoresThatAreDeleted() {
    Run run = check(TOKEN);
    assertThat(run.code()).as(run.out() + run.err()).isZero();
    assertThat(run.out()).contains("No temporary store is left", "PASSED: 3 passed");
    assertThat(database).isEmptyDirectory();
  }

  @Test
  void aFailureIsReportedWithoutTheSecret() {
    Run run = check("wrong-horse");
    assertThat(run.code()).isEqualTo(ExitCode.FAILED);
    assertThat(reports.resolve("report.txt"))
        .content()
        .contains("unknown token ...", "Correct the token.", "NOT PASSED")
        .doesNotContain("wrong-horse");
    assertThat(database).isEmptyDirectory();
  }

  private Run check(String token) {
    return Run.of(
        List.of(
            "--storage=ledger",
            "--only=Survival",
            "--set=storage.ledger.database=" + database,
            "--set=storage.ledger.token=" + token,
            "--report=" + reports.resolve("report.txt")));
  }

  /** Registered in {@code META-INF/services}. */
  public static final class LedgerEngine implements StorageProvider, ScratchStores {

    @Override
    public String id() {
      return "ledger";
    }

    @Override
    public List<StorageOption> options() {
      return List.of(
          StorageOption.path("database", "A folder."), StorageOption.secret("token", "A secret."));
    }

    @Override
    public Storage open(StorageSettings settings, StorageContext context) {
      assertThat(settings.options()).containsOnlyKeys("schema", "token");
      assertThat(Path.of(settings.options().get("schema"))).exists();
      String token = settings.options().get("token");
      if (!token.equals(TOKEN)) {
        throw StorageException.refused("unknown token " + token, "Correct the token.");
      }
      return InMemoryStorage.open(settings.withOptions(Map.of()), context);
    }

    @Override
    public Optional<ScratchStores> scratchStores() {
      return Optional.of(this);
    }

    @Override
    public Map<String, String> create(String name, Map<String, String> options) {
      File schema = new File(options.get("database"), name);
      assertThat(schema.mkdir()).isTrue();
      return Map.of("schema", schema.toString(), "token", options.get("token"));
    }

    @Override
    public void delete(String name, Map<String, String> options) {
      assertThat(new File(options.get("database"), name).delete()).isTrue();
    }
  }
}
