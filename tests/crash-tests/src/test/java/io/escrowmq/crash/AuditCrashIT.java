package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills a server while operators change topics. The audit log must record exactly the changes that
 * took effect.
 */
@Tag("campaign")
final class AuditCrashIT {

  private static final int OPERATORS = 4;
  private static final int CHANGES_BEFORE_THE_KILL = 100;
  private static final int AWAIT_TIMEOUT_SECONDS = 180;
  private static final Pattern TOPIC = Pattern.compile("\"name\":\"(made-[0-9-]+)\"");
  private static final Pattern ENTRY =
      Pattern.compile("\"action\":\"topic\\.(create|delete)\",\"subject\":\"(made-[0-9-]+)\"");

  @TempDir Path directory;

  @Test
  void whatIsThereAfterAKillIsWhatTheAuditLogSays() throws Exception {
    check("--escrowmq.storage.type=commitlog");
  }

  @Test
  void theSameOnTheOtherEngines() throws Exception {
    check("--escrowmq.storage.type=rocksdb");
    try (DevPostgres database = DevPostgres.start()) {
      check(
          "--escrowmq.storage.type=jdbc", "--escrowmq.storage.jdbc.url=" + database.url("audited"));
    }
  }

  private void check(String... storage) throws Exception {
    Path data = Files.createTempDirectory(directory, "data-");
    try (ServerProcess server = ServerProcess.start(data, storage);
        HttpClient client = HttpClient.newHttpClient()) {
      CountDownLatch enough = new CountDownLatch(CHANGES_BEFORE_THE_KILL);
      Map<String, Boolean> acknowledged = new ConcurrentHashMap<>();
      try (ExecutorService operators = Executors.newVirtualThreadPerTaskExecutor()) {
        for (int i = 0; i < OPERATORS; i++) {
          int operator = i;
          operators.execute(() -> change(client, server.http(), operator, acknowledged, enough));
        }
        assertThat(enough.await(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS))
            .as("changes before the kill")
            .isTrue();
        server.kill();
      }
      server.restart();
      Set<String> there = new TreeSet<>();
      TOPIC
          .matcher(get(client, server, "/api/v1/topics"))
          .results()
          .forEach(match -> there.add(match.group(1)));
      Map<String, Boolean> recorded = recorded(client, server);
      assertThat(recorded.keySet()).containsAll(acknowledged.keySet());
      recorded.values().removeIf(exists -> !exists);
      assertThat(there).isEqualTo(recorded.keySet());
      acknowledged.forEach((topic, exists) -> assertThat(there.contains(topic)).isEqualTo(exists));
    }
  }

  /** Creates topics, and deletes every third one, until the server is killed. */
  private static void change(
      HttpClient client,
      String server,
      int operator,
      Map<String, Boolean> acknowledged,
      CountDownLatch changes) {
    try {
      for (int i = 0; ; i++) {
        String topic = "made-" + operator + "-" + i;
        send(client, "PUT", server + "/api/v1/topics/" + topic, "{\"queues\":1}");
        if (i % 3 == 0) {
          send(client, "DELETE", server + "/api/v1/topics/" + topic, "");
        }
        acknowledged.put(topic, i % 3 != 0);
        changes.countDown();
      }
    } catch (IOException _) {
      // The server was killed. If that happened too early, the test's wait for the changes fails.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether each topic exists, according to its newest audit record. */
  private static Map<String, Boolean> recorded(HttpClient client, ServerProcess server)
      throws Exception {
    Map<String, Boolean> recorded = new TreeMap<>();
    String cursor = "";
    do {
      String page = get(client, server, "/api/v1/audit?limit=500" + cursor);
      ENTRY
          .matcher(page)
          .results()
          .forEach(match -> recorded.putIfAbsent(match.group(2), match.group(1).equals("create")));
      cursor =
          Pattern.compile("\"nextCursor\":\"([^\"]+)\"")
              .matcher(page)
              .results()
              .map((MatchResult match) -> "&cursor=" + match.group(1))
              .findFirst()
              .orElse("");
    } while (!cursor.isEmpty());
    return recorded;
  }

  private static String get(HttpClient client, ServerProcess server, String path)
      throws IOException, InterruptedException {
    return send(client, "GET", server.http() + path, "");
  }

  private static String send(HttpClient client, String method, String url, String body)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url))
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(body))
            .build();
    return client.send(request, BodyHandlers.ofString()).body();
  }
}
