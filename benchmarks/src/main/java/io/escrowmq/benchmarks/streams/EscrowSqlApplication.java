package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.streams.shared.Application;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.SqlQueries;
import io.escrowmq.sql.CompiledScript;
import io.escrowmq.sql.Sql;
import io.escrowmq.sql.SqlFunction;
import io.escrowmq.streams.Streams;
import java.util.List;

/**
 * Runs the SQL queries with {@code escrowmq-sql}. As in the Flink application, the watermark never
 * skips a queue as idle.
 */
public final class EscrowSqlApplication {
  private EscrowSqlApplication() {}

  /** The only argument is the name server address. */
  public static void main(String[] arguments) {
    Application.serveScripts((job, onEvent) -> {
      CompiledScript script = compile(job, onEvent);
      return script.configure(Streams.connect(arguments[0])).start(script.applicationTopology());
    });
  }

  private static CompiledScript compile(Job job, Runnable onEvent) {
    SqlFunction observer =
        SqlFunction.of(
            SqlQueries.OBSERVER,
            List.of("BIGINT"),
            "BOOLEAN",
            _ -> {
              onEvent.run();
              return true;
            });
    List<String> statements =
        SqlQueries.statements(
            job.shape(), "'topic' = '" + job.input() + "'", "'topic' = '" + job.output() + "'");
    return Sql.compile(
        job.name(),
        "SET 'idle-after' = 'never';" + String.join(";", statements),
        List.of(observer));
  }
}
