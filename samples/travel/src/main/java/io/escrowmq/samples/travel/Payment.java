package io.escrowmq.samples.travel;

/** The command of take-payment. */
public record Payment(String card, long cents) {}
