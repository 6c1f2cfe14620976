package io.escrowmq.teller;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * A bank's ordinary Spring application, plus a {@link CrashInjector} that halts the process at a
 * step of a transaction.
 */
@SpringBootApplication
public class BankApplication {

  private static final long BETWEEN_PAYMENTS_MS = 20;

  private final EscrowTemplate messages;
  private final JdbcTemplate sql;
  private final String bank;
  private final String partner;

  BankApplication(
      EscrowTemplate messages,
      JdbcTemplate sql,
      @Value("${bank}") String bank,
      @Value("${partner}") String partner) {
    this.messages = messages;
    this.sql = sql;
    this.bank = bank;
    this.partner = partner;
  }

  /** Records an outgoing payment, and sends it to the other bank. */
  @Transactional
  public void pay(String payment) {
    sql.update("insert into paid values (?, ?)", payment, bank);
    messages.to("payments-to-" + partner).keys(payment).send(payment);
  }

  /** Records a payment from the other bank. */
  @EscrowListener(topic = "payments-to-${bank}", group = "booking-in-${bank}")
  public void book(String payment) {
    sql.update("insert into booked values (?, ?)", payment, bank);
  }

  /** Wraps the data source, so that the process halts at the configured step. */
  @Bean
  static BeanPostProcessor fate() {
    CrashInjector fate = CrashInjector.ofThisProcess();
    return new BeanPostProcessor() {
      @Override
      public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof DataSource source ? fate.over(source) : bean;
      }
    };
  }

  /**
   * Makes at least one payment, and continues until the process halts or gets input on standard
   * input.
   */
  public static void main(String[] arguments) throws Exception {
    ConfigurableApplicationContext application =
        SpringApplication.run(BankApplication.class, arguments);
    BankApplication teller = application.getBean(BankApplication.class);
    do {
      teller.pay(UUID.randomUUID().toString());
      TimeUnit.MILLISECONDS.sleep(BETWEEN_PAYMENTS_MS);
    } while (System.in.available() == 0);
  }
}
