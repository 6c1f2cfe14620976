package io.escrowmq.crash.bank;

import java.nio.file.Path;
import java.util.List;

/**
 * The start parameters of a service of the bank.
 *
 * @param name the instance's name, one word
 * @param side the database that its transfers come from or go to
 * @param incarnation how often this instance has been started, from 1; part of its transfers' names
 * @param url the JDBC URL of that side's database
 * @param haltAfter the number of the fault point at which the process halts; 0 for none
 * @param slownessMs how long half of the local transactions wait before their first statement
 * @param liesPercent the percentage of transactions that send both decisions
 * @param files the folder for the files in which the process reports to the campaign
 */
record BankServiceSettings(
    Role role,
    String name,
    Side side,
    int incarnation,
    String nameServer,
    String url,
    long haltAfter,
    int slownessMs,
    int liesPercent,
    ServiceDefect sabotage,
    Path files) {

  static final String LIES = "bank-lies";

  /** What a service does. */
  enum Role {
    SENDER,
    RECEIVER
  }

  /** One of the two databases. The transfers from each side have their own topic. */
  enum Side {
    A,
    B;

    /** Topic of the transfers that leave this side. */
    String topic() {
      return this == A ? "bank-a-to-b" : "bank-b-to-a";
    }

    /** Returns the producer group of this side's senders. */
    String senders() {
      return "bank-senders-" + this;
    }

    Side other() {
      return this == A ? B : A;
    }

    String schema() {
      return this == A ? "bank_a" : "bank_b";
    }
  }

  /** Arguments of the process. */
  List<String> toArguments() {
    return List.of(
        role.name(),
        name,
        side.name(),
        Integer.toString(incarnation),
        nameServer,
        url,
        Long.toString(haltAfter),
        Integer.toString(slownessMs),
        Integer.toString(liesPercent),
        sabotage.name(),
        files.toString());
  }

  /** The process creates this file when it has sent its last transfer. */
  Path quietNote() {
    return files.resolve(name + "-" + incarnation + ".quiet");
  }

  static BankServiceSettings of(String[] arguments) {
    return new BankServiceSettings(
        Role.valueOf(arguments[0]),
        arguments[1],
        Side.valueOf(arguments[2]),
        Integer.parseInt(arguments[3]),
        arguments[4],
        arguments[5],
        Long.parseLong(arguments[6]),
        Integer.parseInt(arguments[7]),
        Integer.parseInt(arguments[8]),
        ServiceDefect.valueOf(arguments[9]),
        Path.of(arguments[10]));
  }

  BankServiceSettings again(long newHaltAfter) {
    return new BankServiceSettings(
        role,
        name,
        side,
        incarnation + 1,
        nameServer,
        url,
        newHaltAfter,
        slownessMs,
        liesPercent,
        sabotage,
        files);
  }
}
