package io.escrowmq.job.worker.planner;

import static java.util.Objects.requireNonNull;

import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.job.protocol.SampledMessage;
import io.escrowmq.sql.SqlColumn;
import io.escrowmq.sql.SqlFunction;
import io.escrowmq.sql.SqlMessage;
import io.escrowmq.sql.SqlOutput;
import io.escrowmq.sql.SqlTrial;
import io.escrowmq.streams.runtime.responses.BodyDecompressor;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * The state of an operator's trial of an SQL script: a sample of stored messages, and the script
 * running on that sample without writing any topic. Not thread-safe.
 */
final class TrialSession {
  private static final int MAX_MESSAGES = 100_000;

  /** The maximum size of the sampled messages, after decompression. */
  private static final long MAX_SAMPLE_BYTES = 32 << 20;

  private static final int MAX_RESULTS = 10_000;
  private static final long MAX_RESULT_CHARACTERS = 4 << 20;
  private static final int MAX_ERRORS = 20;
  private static final JsonMapper JSON = new JsonMapper();

  private final List<SqlMessage> sample = new ArrayList<>();
  private final List<String> unreadable = new ArrayList<>();
  private @Nullable SqlTrial trial;
  private int messages;
  private long sampleBytes;
  private int results;
  private long resultCharacters;

  /**
   * Adds messages to the sample. Returns false if the sample has reached its limit of messages or
   * bytes.
   */
  boolean add(List<SampledMessage> more) {
    for (SampledMessage it : more) {
      // Allow one message above the limit. The server sends one more than the trial uses, so that
      // start() can tell whether the topic has older messages.
      if (++messages > MAX_MESSAGES + 1) {
        return false;
      }
      try {
        byte[] body =
            BodyDecompressor.decompress(
                Base64.getDecoder().decode(it.bodyBase64()), it.systemFlag());
        sampleBytes +=
            body.length
                + it.properties().toString().length()
                + it.keys().toString().length()
                + it.tag().length();
        if (sampleBytes > MAX_SAMPLE_BYTES) {
          return false;
        }
        sample.add(
            new SqlMessage(
                it.topic(),
                it.id(),
                it.orderingKey(),
                it.tag(),
                it.keys(),
                it.properties(),
                Instant.ofEpochMilli(it.sentMs()),
                Instant.ofEpochMilli(it.arrivedMs()),
                body));
      } catch (IllegalStateException e) {
        unreadable.add("message " + it.id() + " of " + it.topic() + ": " + e.getMessage());
      }
    }
    return true;
  }

  /** Removes and returns the added messages, oldest first. */
  List<SqlMessage> takeSample() {
    List<SqlMessage> sorted =
        sample.stream().sorted(Comparator.comparing(SqlMessage::arrived)).toList();
    sample.clear();
    return sorted;
  }

  PlannerResponse start(String script, List<SqlFunction> functions, int last) {
    Map<String, Integer> counts = new HashMap<>();
    List<SqlMessage> newest = new ArrayList<>();
    for (SqlMessage message : takeSample().reversed()) {
      if (counts.merge(message.topic(), 1, Integer::sum) <= last) {
        newest.add(message);
      }
    }
    counts.values().removeIf(count -> count <= last);
    trial = SqlTrial.start(script, functions, newest.reversed(), counts.keySet());
    return new PlannerResponse.TrialStarted(
        trial.warnings(),
        trial.outputs().stream()
            .collect(
                Collectors.toMap(
                    SqlOutput::table, it -> it.columns().stream().map(SqlColumn::name).toList())));
  }

  PlannerResponse advance(Instant now, boolean finish) {
    SqlTrial running = requireNonNull(trial);
    running.feed(takeSample(), now);
    if (finish) {
      running.finish(now);
    }
    List<PlannerResponse.TrialRow> rows = new ArrayList<>();
    for (SqlTrial.Result result : running.poll()) {
      results++;
      resultCharacters += result.json().length();
      if (!isFull()) {
        rows.add(
            new PlannerResponse.TrialRow(
                result.table(), cells(result.json()), result.incomplete()));
      }
    }
    SqlTrial.Statistics it = running.statistics();
    List<String> errors =
        Stream.concat(unreadable.stream(), it.errors().stream()).limit(MAX_ERRORS).toList();
    return new PlannerResponse.TrialProgress(
        rows,
        new PlannerResponse.TrialStatistics(
            it.read() + unreadable.size(),
            it.filtered(),
            it.failed() + unreadable.size(),
            it.late(),
            it.waiting(),
            errors),
        isFull());
  }

  private boolean isFull() {
    return results > MAX_RESULTS || resultCharacters > MAX_RESULT_CHARACTERS;
  }

  /**
   * Returns the members of a JSON object as text. Numbers are not parsed, so that they keep their
   * exact digits.
   */
  private static Map<String, @Nullable String> cells(String json) {
    Map<String, @Nullable String> cells = new LinkedHashMap<>();
    try (JsonParser parser = JSON.createParser(json.toCharArray())) {
      parser.nextToken();
      for (String name = parser.nextName(); name != null; name = parser.nextName()) {
        JsonToken token = parser.nextToken();
        if (token.isStructStart()) {
          int start = (int) parser.currentTokenLocation().getCharOffset();
          parser.skipChildren();
          cells.put(name, json.substring(start, (int) parser.currentLocation().getCharOffset()));
        } else {
          cells.put(name, token == JsonToken.VALUE_NULL ? null : parser.getString());
        }
      }
    }
    return cells;
  }
}
