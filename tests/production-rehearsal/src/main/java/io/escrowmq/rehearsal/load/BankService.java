package io.escrowmq.rehearsal.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.rehearsal.bank.CreditSteps;
import io.escrowmq.rehearsal.bank.CustomerTraffic;
import io.escrowmq.rehearsal.bank.DebitSteps;
import io.escrowmq.rehearsal.bank.GeneralLedger;
import io.escrowmq.rehearsal.bank.OrderForwarder;
import io.escrowmq.samples.springbank.credit.CreditBank;
import io.escrowmq.samples.springbank.debit.DebitBank;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.springframework.core.io.ClassPathResource;

/** The Spring services, in the order in which a standing order passes them. */
public enum BankService {
  DEBIT_BANK,
  CREDIT_BANK,
  GENERAL_LEDGER;

  /** Returns the name of the service's database, and of its role there. */
  public String database() {
    return name().toLowerCase(Locale.ROOT);
  }

  String applicationName() {
    return database().replace('_', '-');
  }

  Class<?> mainClass() {
    return switch (this) {
      case DEBIT_BANK -> DebitBank.class;
      case CREDIT_BANK -> CreditBank.class;
      case GENERAL_LEDGER -> GeneralLedger.class;
    };
  }

  /** Returns the beans that the rehearsal adds to the sample. */
  List<Class<?>> beans() {
    return switch (this) {
      case DEBIT_BANK -> List.of(CustomerTraffic.class, DebitSteps.class);
      case CREDIT_BANK -> List.of(CreditSteps.class, OrderForwarder.class);
      case GENERAL_LEDGER -> List.of();
    };
  }

  /** Returns the script of the service's own tables. */
  String tables() throws IOException {
    String sample =
        this == GENERAL_LEDGER
            ? ""
            : new ClassPathResource(applicationName() + ".sql").getContentAsString(UTF_8);
    return sample
        + new ClassPathResource("rehearsal.sql", BankService.class).getContentAsString(UTF_8);
  }
}
