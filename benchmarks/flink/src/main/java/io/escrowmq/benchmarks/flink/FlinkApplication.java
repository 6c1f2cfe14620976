package io.escrowmq.benchmarks.flink;

import io.escrowmq.benchmarks.streams.shared.Application;
import io.escrowmq.benchmarks.streams.shared.FlinkSettings;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.SqlQueries;
import java.util.List;
import java.util.stream.Stream;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.functions.ScalarFunction;

/**
 * Runs each job on a Flink cluster inside this JVM, with state on the heap and an exactly-once
 * sink.
 */
public final class FlinkApplication {
  private static final List<String> LOCAL_CLUSTER =
      List.of(
          "rest.bind-address=127.0.0.1",
          "jobmanager.bind-host=127.0.0.1",
          "taskmanager.bind-host=127.0.0.1",
          "restart-strategy.type=none",
          "table.local-time-zone=UTC");

  /**
   * Called for each event. The field is static because Flink serializes {@code EventObserver},
   * which therefore cannot hold the callback itself.
   */
  private static volatile Runnable eventCallback = () -> {};

  private FlinkApplication() {}

  /**
   * Implements the SQL function {@link SqlQueries#OBSERVER}, which notifies the benchmark of each
   * event.
   */
  public static final class EventObserver extends ScalarFunction {
    public boolean eval(Long id) {
      eventCallback.run();
      return true;
    }
  }

  /** The arguments are the broker's address, and then settings as {@code key=value}. */
  public static void main(String[] arguments) {
    Application.serveScripts((job, onEvent) -> {
      eventCallback = onEvent;
      return start(job, arguments[0], List.of(arguments).subList(1, arguments.length));
    });
  }

  private static AutoCloseable start(Job job, String broker, List<String> overrides) {
    Configuration settings = new Configuration();
    Stream.of(LOCAL_CLUSTER, FlinkSettings.of(job.part()), overrides)
        .flatMap(List::stream)
        .map(it -> it.split("=", 2))
        .forEach(it -> settings.setString(it[0], it[1]));
    TableEnvironment tables = TableEnvironment.create(settings);
    tables.createTemporarySystemFunction(SqlQueries.OBSERVER, EventObserver.class);
    String kafka =
        "'connector' = 'kafka', 'format' = 'json', 'properties.bootstrap.servers' = '"
            + broker
            + "', ";
    String input =
        """
        'topic' = '%s', 'scan.startup.mode' = 'earliest-offset',
        'properties.max.poll.records' = '5000', 'properties.fetch.max.wait.ms' = '50'\
        """
            .formatted(job.input());
    String output =
        """
        'topic' = '%s', 'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = '%s',
        'properties.transaction.timeout.ms' = '600000', 'properties.batch.size' = '200000',
        'properties.retry.backoff.ms' = '2'\
        """
            .formatted(job.output(), job.name());
    List<String> statements = SqlQueries.statements(job.shape(), kafka + input, kafka + output);
    statements.subList(0, statements.size() - 1).forEach(tables::executeSql);
    JobClient running = tables.executeSql(statements.getLast()).getJobClient().orElseThrow();
    return () -> running.cancel().get();
  }
}
