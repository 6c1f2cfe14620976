package io.escrowmq.storage.jdbc.cost;

/** Generates rows with the same SQL on all databases. */
public final class NumberTable {

  private NumberTable() {}

  /** Returns a table expression with the column {@code n}, from 1 to {@code count}. */
  public static String upTo(CostRun run, int count) {
    if (run.vendor().equals("postgresql")) {
      return "generate_series(1, " + count + ") n";
    }
    return "json_table(concat('[0', repeat(',0', %s), ']'), '$[*]' columns (n for ordinality)) numbers"
        .formatted(count - 1);
  }
}
