package io.escrowmq.samples.travel;

/** What airline and hotel answer. */
public record Price(long cents) {}
