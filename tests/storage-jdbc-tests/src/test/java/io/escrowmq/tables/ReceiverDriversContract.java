package io.escrowmq.tables;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * The receiver and the saga step of {@code docs/guide/python-and-node.md} work with each driver.
 */
public abstract class ReceiverDriversContract {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String TEXT = "ü'\\?😀";
  private static final Pattern MISSING_LIBRARY =
      Pattern.compile("ERR_MODULE_NOT_FOUND|ModuleNotFoundError");

  private static final List<String> DELIVERIES =
      List.of(
          message("A", Map.of("text", TEXT)),
          message("A", Map.of("text", TEXT)),
          message("B", Map.of("text", "b", "fails", "error")),
          message("B", Map.of("text", "b")),
          command(1, "do", Map.of("text", TEXT)),
          command(1, "do", Map.of("text", TEXT)),
          command(1, "undo", Map.of("text", TEXT)),
          command(2, "do", Map.of("text", "c", "fails", "error")),
          command(2, "do", Map.of("text", "c", "fails", "refusal")));

  private Path directory;
  private RoutineDatabase database;

  /** Returns the administrator's URL of an empty schema. */
  protected abstract String newSchema(Path name);

  @BeforeEach
  void install(@TempDir Path name) throws SQLException {
    directory = name;
    database = RoutineDatabase.create(newSchema(name));
    database.install();
    database.execute(
        database.isPostgres()
            ? "alter role %s set search_path = %s".formatted(database.user(), database.schema())
            : "alter table effect convert to character set utf8mb4");
  }

  /** The samples use pg or mysql2, and psycopg or PyMySQL. */
  @ParameterizedTest
  @ValueSource(strings = {"node", "python"})
  void theSamplesDriversApplyEachMessageOnce(String language) throws Exception {
    assertAppliedOnce(deliver(language, "sample"));
  }

  @Tag("campaign")
  @ParameterizedTest
  @ValueSource(strings = {"knex", "prisma", "sqlalchemy"})
  void aLibraryAppliesEachMessageOnce(String library) throws Exception {
    assertAppliedOnce(deliver(library.equals("sqlalchemy") ? "python" : "node", library));
  }

  @Test
  void aDriverThatLosesTheColumnNamesDropsNothing() throws Exception {
    assertNothingDropped(deliver("node", "misreading"));
  }

  @Tag("campaign")
  @Test
  void prismaNamesTheColumnsOnlyOnPostgres() throws Exception {
    List<String> responses = deliver("node", "prisma-by-name");
    if (database.isPostgres()) {
      assertAppliedOnce(responses);
    } else {
      assertNothingDropped(responses);
    }
  }

  private void assertAppliedOnce(List<String> responses) throws Exception {
    assertThat(String.join(" ", responses))
        .as(errors())
        .isEqualTo("ack ack retry ack ack ack ack ack ack");
    assertThat(database.query("select name from effect order by id"))
        .as(errors())
        .containsExactly("once " + TEXT, "once b", "do " + TEXT, "undo " + TEXT);
    assertThat(bodies("t")).containsExactly(TEXT, "b", TEXT, TEXT);
    assertThat(bodies("EMQ_SAGA").stream().map(JSON::readTree))
        .satisfiesExactly(
            done -> assertThat(done.at("/done/booked").asString()).isEqualTo(TEXT),
            repeated -> assertThat(repeated.at("/done/booked").asString()).isEqualTo(TEXT),
            undone -> assertThat(undone.path("done").isNull()).isTrue(),
            failed -> assertThat(failed.has("failed")).isTrue(),
            refused -> assertThat(refused.has("refused")).isTrue());
  }

  /** The server retries a step whose reply is a failure. */
  private void assertNothingDropped(List<String> responses) throws Exception {
    assertThat(responses).as(errors()).startsWith("retry", "retry", "retry", "retry");
    assertThat(errors()).contains("check how your driver returns the result");
    assertThat(
            database.query(
                "select 1 from escrow_inbox union select 1 from escrow_step where step_id <> 'database-id'"))
        .isEmpty();
    assertThat(bodies("EMQ_SAGA")).hasSize(5).allMatch(reply -> reply.contains("\"failed\":"));
  }

  private List<String> bodies(String topic) throws SQLException {
    return database.query("select body from escrow_outbox where topic = ? order by id", topic);
  }

  /** Returns the receiver's response to each delivery. */
  private List<String> deliver(String language, String driver) throws Exception {
    ProcessBuilder builder =
        language.equals("node")
            ? new ProcessBuilder("node", "src/test/node/receiver.js", driver)
            : new ProcessBuilder(python(), "-B", "src/test/python/receiver.py", driver);
    builder.environment().put("DATABASE_URL", databaseUrl());
    builder.redirectInput(Files.write(directory.resolve("in"), DELIVERIES).toFile());
    builder.redirectOutput(file("out")).redirectError(file("errors"));
    Process process;
    try {
      process = builder.start();
    } catch (IOException missing) {
      return leaveOut(language, missing.toString());
    }
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as(errors()).isTrue();
    } finally {
      process.destroyForcibly();
    }
    if (MISSING_LIBRARY.matcher(errors()).find()) {
      return leaveOut("the libraries of " + language + " for " + driver, errors());
    }
    assertThat(process.exitValue()).as(errors()).isZero();
    return Files.readAllLines(file("out").toPath());
  }

  private static String python() {
    return Stream.of(System.getenv("MQ_PYTHON"), "/opt/escrowmq-python/bin/python")
        .filter(path -> path != null && new File(path).canExecute())
        .findFirst()
        .orElse("python3");
  }

  private static List<String> leaveOut(String requirement, String cause) {
    System.out.println("left out: ReceiverDriversContract needs " + requirement);
    return Assumptions.abort(cause);
  }

  private String databaseUrl() {
    URI admin = URI.create(database.adminUrl().substring("jdbc:".length()));
    return "%s://%s@127.0.0.1:%s%s"
        .formatted(
            database.isPostgres() ? "postgresql" : "mysql",
            database.user(),
            admin.getPort(),
            admin.getPath());
  }

  private String errors() throws IOException {
    return Files.readString(file("errors").toPath());
  }

  private File file(String name) {
    return directory.resolve(name).toFile();
  }

  private static String message(String id, Map<String, String> input) {
    return JSON.writeValueAsString(
        Map.of(
            "topic", "t", "receipt", "R", "uniqueId", id, "body", JSON.writeValueAsString(input)));
  }

  private static String command(int id, String action, Map<String, String> input) {
    String body =
        "{\"step\":\"step\",\"id\":\"%032x\",\"action\":\"%s\",\"place\":\"before-pivot\",\"token\":\"T\",\"command\":%s}"
            .formatted(id, action, JSON.writeValueAsString(input));
    return JSON.writeValueAsString(Map.of("topic", "step", "receipt", "R", "body", body));
  }
}
