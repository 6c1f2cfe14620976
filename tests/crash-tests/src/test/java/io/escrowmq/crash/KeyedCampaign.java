package io.escrowmq.crash;

import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * Sends messages with idempotency keys over HTTP while the server is killed. Senders retry if they
 * get no response, and sometimes although they got one. At the end, each message must be stored
 * once, at the location that every response gave.
 */
final class KeyedCampaign {

  private static final String TOPIC = "keyed";
  private static final int SENDERS = 16;

  /** One in this many messages is sent again although it was acknowledged. */
  private static final int FORGOTTEN = 20;

  private static final int TOO_MANY_REQUESTS = 429;
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration PAUSE = Duration.ofMillis(10);

  private final Path data;
  private final String storage;
  private final int messages;
  private final int kills;
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(5))
          .build();
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicInteger unanswered = new AtomicInteger();
  private final AtomicInteger repeated = new AtomicInteger();
  private final Map<String, String> places = new ConcurrentHashMap<>();
  private final Queue<String> wrong = new ConcurrentLinkedQueue<>();
  private volatile String address = "";

  KeyedCampaign(Path directory, String storage, int messages, int kills) {
    this.data = directory.resolve("data");
    this.storage = storage;
    this.messages = messages;
    this.kills = kills;
  }

  /** Runs the campaign, and returns the violations. */
  List<String> run() throws Exception {
    List<Thread> senders = new ArrayList<>();
    try (ServerProcess server =
        ServerProcess.start(data, "--escrowmq.storage.type=" + storage, "--escrowmq.http.port=0")) {
      address = found("httpMessages", Files.readString(data.resolve("endpoints.json")));
      for (int i = 0; i < SENDERS; i++) {
        senders.add(Thread.ofVirtual().name("sender-" + i).start(this::sendAll));
      }
      for (int kill = 1; kill <= kills; kill++) {
        long reached = (long) messages * kill / (kills + 1);
        Awaitility.await("messages between two kills")
            .atMost(AWAIT_TIMEOUT)
            .pollInterval(Duration.ofMillis(5))
            .until(() -> next.get() >= reached);
        server.kill();
        server.restart();
        address = found("httpMessages", Files.readString(data.resolve("endpoints.json")));
      }
      for (Thread sender : senders) {
        sender.join();
      }
      compare(server.nameServer());
    } finally {
      senders.forEach(Thread::interrupt);
    }
    System.out.printf(
        "keyed campaign on %s: %d messages, %d kills, %d tries without an answer, %d repetitions,"
            + " %d wrong%n",
        storage, messages, kills, unanswered.get(), repeated.get(), wrong.size());
    return List.copyOf(wrong);
  }

  private void sendAll() {
    try {
      for (int i = next.getAndIncrement(); i < messages; i = next.getAndIncrement()) {
        send("k-" + i);
        if (i % FORGOTTEN == 0) {
          send("k-" + i);
        }
      }
    } catch (InterruptedException e) {
      // The campaign has failed elsewhere.
      Thread.currentThread().interrupt();
    }
  }

  /** Retries a send until the server responds. */
  private void send(String key) throws InterruptedException {
    while (true) {
      try {
        HttpResponse<String> answer = http.send(request(key), BodyHandlers.ofString());
        if (answer.statusCode() < TOO_MANY_REQUESTS) {
          note(key, answer);
          return;
        }
      } catch (IOException e) {
        // The server was killed, so the message may or may not be stored.
        unanswered.incrementAndGet();
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private HttpRequest request(String key) {
    String route = "http://" + address + "/api/v1/messages";
    return HttpRequest.newBuilder(URI.create(route + "?topic=" + TOPIC + "&key=" + key))
        .timeout(Duration.ofSeconds(30))
        .header("Idempotency-Key", key)
        .POST(BodyPublishers.ofString("body of " + key))
        .build();
  }

  private void note(String key, HttpResponse<String> answer) {
    if (answer.statusCode() != 201) {
      wrong.add(key + " was refused: " + answer.body());
      return;
    }
    String place = found("queue", answer.body()) + "@" + found("offset", answer.body());
    String before = places.put(key, place);
    if (before != null && !before.equals(place)) {
      wrong.add(key + " was at " + before + " and is at " + place);
    }
    if (answer.body().contains("\"repeated\":true")) {
      repeated.incrementAndGet();
    } else if (before != null) {
      wrong.add(key + " was stored again");
    }
  }

  private static String found(String member, String json) {
    Matcher matcher = Pattern.compile("\"" + member + "\"\\s*:\\s*\"?([^\",}]+)").matcher(json);
    if (!matcher.find()) {
      throw new IllegalStateException("no " + member + " in " + json);
    }
    return matcher.group(1).strip();
  }

  private void compare(String nameServer) throws Exception {
    try (VisibleLog log = new VisibleLog(nameServer, "keyed")) {
      Awaitility.await("every message to be read")
          .atMost(AWAIT_TIMEOUT)
          .ignoreExceptions()
          .until(() -> log.readMore(TOPIC) == 0);
      wrong.addAll(log.violations());
      Map<String, Integer> copies = log.copies();
      for (int i = 0; i < messages; i++) {
        int count = copies.getOrDefault("k-" + i, 0);
        if (count != 1) {
          wrong.add("k-" + i + " is there " + count + " times");
        }
      }
      log.queues()
          .forEach((queue, seen) -> {
            String number = queue.substring(queue.lastIndexOf('/') + 1);
            for (int offset = 0; offset < seen.size(); offset++) {
              String key = seen.get(offset).key();
              String place = number + "@" + offset;
              if (!place.equals(places.get(key))) {
                wrong.add(key + " is at " + place + ", and its sender heard " + places.get(key));
              }
            }
          });
    }
  }
}
