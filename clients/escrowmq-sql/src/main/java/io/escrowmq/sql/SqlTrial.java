package io.escrowmq.sql;

import io.escrowmq.sql.operator.SampleBoundary;
import io.escrowmq.sql.plan.TableReferences;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.script.ParsedScript;
import io.escrowmq.sql.script.ScriptParser;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.sql.script.ScriptStatement;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.streams.InputMessage;
import io.escrowmq.streams.OnPoison;
import io.escrowmq.streams.StreamMessage;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.StreamsException;
import io.escrowmq.streams.Task;
import io.escrowmq.streams.TestStreams;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.internal.StoreHints;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Runs a script on sample messages in memory, and writes nothing. A trial run accepts a bare
 * SELECT, infers the columns of undeclared topics, and continues after a failing row. Not
 * thread-safe.
 */
public final class SqlTrial {
  private static final int MAX_ERRORS = 20;

  /**
   * The time by which {@link #finish} advances the clock to close all windows. It exceeds the sum
   * of the longest possible window, grace period and idle timeout.
   */
  private static final Duration TIME_TO_CLOSE_ALL_WINDOWS = ScriptSettings.NEVER.multipliedBy(10);

  private final CompiledScript script;
  private final Streams.Builder settings;
  private final TestStreams streams;
  private final SampleBoundary boundary;
  private final List<String> warnings;
  private final Set<String> otherErrors = new LinkedHashSet<>();
  private long read;
  private long unreadable;
  private int polled;
  private int firstIncomplete = Integer.MAX_VALUE;

  /**
   * A result row.
   *
   * @param table the output; a bare SELECT has the table {@code result}
   * @param incomplete true if the result's window or pattern match was still open when the trial
   *     run ended, or if the result may lack input rows that are older than the sample
   */
  public record Result(String table, String json, boolean incomplete) {}

  /**
   * The counts of a trial run.
   *
   * @param waiting the number of incomplete results
   * @param errors the first 20 distinct causes of failed rows
   */
  public record Statistics(
      long read, long filtered, long failed, long late, long waiting, List<String> errors) {}

  private SqlTrial(ScriptCompiler compiler, List<SqlMessage> sample, Set<String> truncatedTopics) {
    this.script = compiler.compile();
    Topology topology =
        script
            .topology()
            .orElseThrow(() ->
                ScriptPosition.START.refuse(
                    "the script only delivers a topic, so it has no results to show; try a SELECT on the table"));
    this.boundary = compiler.boundary(truncatedTopics);
    this.settings = script.configure(Streams.connect("trial:1")).onPoison(OnPoison.DEAD_LETTER);
    this.streams =
        TestStreams.of(
            topology,
            sample.stream()
                .map(SqlMessage::arrived)
                .min(Comparator.naturalOrder())
                .orElse(Instant.EPOCH),
            defaults -> settings);
    this.warnings = new ArrayList<>(script.warnings());
    warnings.addAll(script.sampleWarnings(sample));
    if (!script.stateSignatures().isEmpty() || script.inputTopics().size() > 1) {
      script.inputTopics().stream()
          .filter(truncatedTopics::contains)
          .forEach(it ->
              warnings.add(
                  "the trial run omits the older messages of "
                      + it
                      + ", so its aggregates, joins and patterns can differ from those of a job"));
    }
  }

  /**
   * Returns the topics that a script reads, including those that it does not declare.
   *
   * @throws SqlScriptException if the script has a syntax error
   */
  public static List<String> inputTopics(String script) {
    return SqlScriptException.reporting(() -> {
      ParsedScript parsed = ScriptParser.parse(script);
      return TableReferences.of(parsed).keySet().stream()
          .map(name -> declared(parsed, name).map(TableDefinition::topic).orElse(name))
          .distinct()
          .toList();
    });
  }

  /**
   * Compiles a script, and processes the sample in the order of arrival. As in a job, the messages
   * of tables that a lookup join reads are processed before all other messages.
   *
   * @throws SqlScriptException if the script is invalid
   */
  public static SqlTrial start(
      String script, List<SqlFunction> functions, List<SqlMessage> sample) {
    return start(script, functions, sample, Set.of());
  }

  /**
   * Like {@link #start(String, List, List)}, but marks a result as incomplete if it may lack rows
   * from before the sample.
   *
   * @param truncatedTopics the topics that have older messages than the sample
   */
  public static SqlTrial start(
      String script,
      List<SqlFunction> functions,
      List<SqlMessage> sample,
      Set<String> truncatedTopics) {
    SqlTrial trial =
        SqlScriptException.reporting(() ->
            new SqlTrial(
                new ScriptCompiler(
                    "trial",
                    withInferredTables(ScriptParser.parse(script), sample),
                    functions,
                    true),
                sample,
                truncatedTopics));
    trial.feedSample(sample);
    return trial;
  }

  private static Optional<TableDefinition> declared(ParsedScript script, String name) {
    return script.tables().stream().filter(it -> it.name().equals(name)).findFirst();
  }

  private static ParsedScript withInferredTables(ParsedScript script, List<SqlMessage> sample) {
    List<ScriptStatement> statements = new ArrayList<>(script.statements());
    TableReferences.of(script)
        .forEach((name, position) -> {
          if (declared(script, name).isEmpty()) {
            List<SqlMessage> messages =
                sample.stream().filter(it -> it.topic().equals(name)).toList();
            if (messages.isEmpty()) {
              throw position.refuse(
                  name
                      + " is not declared, and no topic of that name has messages to infer columns from; check the name, send a message, or add a CREATE TABLE");
            }
            statements.addAll(ScriptParser.parse(Sql.describe(name, messages)).tables());
          }
        });
    return new ParsedScript(script.settings(), statements, script.timePrecision());
  }

  public List<SqlOutput> outputs() {
    return script.outputs();
  }

  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  private void feedSample(List<SqlMessage> sample) {
    Set<String> tables = StoreHints.of(script.topology().orElseThrow()).preloadedTables();
    run(() ->
        streams.together(() ->
            sample.stream()
                .filter(it -> tables.contains(it.topic()))
                .sorted(Comparator.comparing(SqlMessage::arrived))
                .forEach(this::send)));
    feed(sample.stream().filter(it -> !tables.contains(it.topic())).toList(), Instant.EPOCH);
  }

  /** Processes further messages, and then advances the trial run's clock to {@code now}. */
  public void feed(List<SqlMessage> messages, Instant now) {
    if (firstIncomplete != Integer.MAX_VALUE) {
      throw new IllegalStateException("the trial run has finished");
    }
    List<String> topics = script.inputTopics();
    run(() ->
        streams.together(() -> {
          messages.stream()
              .filter(it -> topics.contains(it.topic()))
              .sorted(Comparator.comparing(SqlMessage::arrived))
              .forEach(it -> {
                advanceTo(it.arrived());
                send(it);
              });
          advanceTo(now);
        }));
  }

  private void send(SqlMessage message) {
    read++;
    try {
      InputMessage<byte[]> input =
          new InputMessage<>(
              message.id(),
              message.sent(),
              message.arrived(),
              new StreamMessage<>(
                  message.orderingKey(),
                  message.tag(),
                  message.keys(),
                  message.properties(),
                  message.body()));
      boundary.observe(message.topic(), input);
      streams.send(message.topic(), input);
    } catch (IllegalArgumentException e) {
      unreadable++;
      otherErrors.add(String.valueOf(e.getMessage()));
    }
  }

  private void advanceTo(Instant time) {
    if (time.isAfter(streams.now())) {
      streams.advance(Duration.between(streams.now(), time));
    }
  }

  /**
   * Advances the trial run's clock to {@code now}, and then closes all open windows and matches.
   */
  public void finish(Instant now) {
    feed(List.of(), now);
    firstIncomplete = results().size();
    if (!script.followsClock()) {
      // Only the clock can close the last windows, and an instance reads its settings at its start.
      settings.followClock(true);
      run(streams::crash);
    }
    run(() -> streams.advance(TIME_TO_CLOSE_ALL_WINDOWS));
  }

  /**
   * Runs an action. If a task is parked, records the cause, skips the failure and continues. A
   * failing timer parks its task, because a timer cannot become a dead letter.
   */
  private void run(Runnable action) {
    Runnable next = action;
    while (true) {
      try {
        next.run();
        return;
      } catch (StreamsException e) {
        List<String> causes =
            streams.tasks().stream().flatMap(it -> it.parkReason().stream()).toList();
        if (causes.isEmpty()) {
          throw e;
        }
        otherErrors.addAll(causes);
        next = () -> streams.resume(true);
      }
    }
  }

  private List<Row> results() {
    return streams.read(ScriptCompiler.TRIAL_TOPIC, RowFormat.INSTANCE);
  }

  /** Returns the results since the last call. */
  public List<Result> poll() {
    List<Row> all = results();
    List<Result> fresh =
        IntStream.range(polled, all.size())
            .mapToObj(i ->
                new Result(
                    String.valueOf(all.get(i).get(0)),
                    String.valueOf(all.get(i).get(1)),
                    isIncomplete(all, i)))
            .toList();
    polled = all.size();
    return fresh;
  }

  private boolean isIncomplete(List<Row> results, int index) {
    return index >= firstIncomplete || Boolean.TRUE.equals(results.get(index).get(2));
  }

  public Statistics statistics() {
    List<Row> all = results();
    List<Task> tasks = streams.tasks();
    Set<String> errors = new LinkedHashSet<>(streams.deadLetters());
    errors.addAll(otherErrors);
    return new Statistics(
        read,
        script.filteredRows(),
        unreadable + tasks.stream().mapToLong(Task::failed).sum(),
        tasks.stream().mapToLong(Task::late).sum(),
        IntStream.range(0, all.size()).filter(i -> isIncomplete(all, i)).count(),
        errors.stream().limit(MAX_ERRORS).toList());
  }
}
