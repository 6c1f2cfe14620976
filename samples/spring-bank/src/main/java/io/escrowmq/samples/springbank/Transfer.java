package io.escrowmq.samples.springbank;

/** A transfer of money from a customer of one bank to a customer of the other. */
public record Transfer(String id, String from, String to, long cents) {}
