package io.escrowmq.samples.travel.agency;

/** A customer's booking request. */
public record Trip(String id, String flight, String city, String card) {}
