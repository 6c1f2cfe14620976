package io.escrowmq.samples.travel;

/** The command of the step take-payment. */
public record Payment(String card, long cents) {}
