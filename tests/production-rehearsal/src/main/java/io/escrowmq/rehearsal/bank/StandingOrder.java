package io.escrowmq.rehearsal.bank;

import io.escrowmq.spring.EscrowTemplate;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * A payment that passes all three services, in order for each owner.
 *
 * @param id sorts in the order of creation
 */
public record StandingOrder(String id, String owner, long cents) {
  private static final int OWNERS = 6;

  static StandingOrder next() {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    return new StandingOrder(
        String.format(Locale.ROOT, "order-%019d", System.nanoTime()),
        "owner-" + random.nextInt(OWNERS),
        random.nextInt(1, 20_00));
  }

  /** Records the order in a service's database. */
  public void book(JdbcClient database) {
    database
        .sql("insert into booking (arrival, id, owner, cents) values (?, ?, ?, ?)")
        .params(System.nanoTime(), id, owner, cents)
        .update();
  }

  void send(EscrowTemplate messages, String topic) {
    messages.to(topic).keys(id).orderingKey(owner).send(this);
  }
}
