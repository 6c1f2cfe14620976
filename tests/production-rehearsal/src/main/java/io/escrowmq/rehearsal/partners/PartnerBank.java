package io.escrowmq.rehearsal.partners;

import java.util.Locale;

/** The banks, with the names that the Python and Node.js samples use. */
public enum PartnerBank {
  PYTHON,
  NODE,
  SPRING;

  /** Returns the name of the bank, of its user, and of the group that credits transfers. */
  public String id() {
    return name().toLowerCase(Locale.ROOT) + "-bank";
  }

  String database() {
    return id().replace('-', '_');
  }

  String secretVariable() {
    return name() + "_BANK_SECRET";
  }

  String transferTopic() {
    return id() + "-transfers";
  }

  String step() {
    return id() + "-booking";
  }

  /** Returns the bank that serves a saga's next step. */
  PartnerBank next() {
    return switch (this) {
      case PYTHON -> NODE;
      case NODE -> SPRING;
      case SPRING -> PYTHON;
    };
  }
}
