package io.escrowmq.samples.travel.demo;

import io.escrowmq.samples.demo.H2Server;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.util.Locale;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Reads the four databases directly, bypassing the applications. */
record TravelAudit(H2Server databases) {
  private JdbcClient of(String application) {
    return JdbcClient.create(new DriverManagerDataSource(databases.url(application)));
  }

  private long number(String application, String query) {
    return of(application).sql(query).query(Long.class).single();
  }

  long trips(String state) {
    return of("agency")
        .sql("select count(*) from trip where state = ?")
        .params(state)
        .query(Long.class)
        .single();
  }

  /** Prints the totals, and returns whether they agree. Call it when no trip is in progress. */
  boolean audit(PrintStream out) {
    long booked = trips("BOOKED");
    long seats = number("airline", "select sum(seats - free) from flight");
    long rooms = number("hotel", "select sum(rooms - free) from hotel");
    long owed =
        number("airline", "select sum((seats - free) * cents) from flight")
            + number("hotel", "select sum((rooms - free) * cents) from hotel");
    long paid = number("payments", "select sum(spent) from card");
    out.printf(Locale.ROOT, "%n%6d trips booked%n", booked);
    of("agency")
        .sql(
            "select count(*), reason from trip where state = 'REFUSED' group by reason order by reason")
        .query(
            (RowCallbackHandler)
                row ->
                    out.printf(Locale.ROOT, "%6d undone: %s%n", row.getLong(1), row.getString(2)));
    out.printf(
        Locale.ROOT,
        "%6d seats and %d rooms are taken, for %s; cards were charged %s%n",
        seats,
        rooms,
        BigDecimal.valueOf(owed, 2),
        BigDecimal.valueOf(paid, 2));
    boolean agree = seats == booked && rooms == booked && owed == paid;
    out.println(agree ? "Every trip is whole or undone." : "THE BOOKS DO NOT AGREE.");
    return agree;
  }
}
