/**
 * A seeded simulation of whole servers, which is checked against a model
 * (docs/internals/simulation.md). A seed determines a {@code Scenario}, {@code ScenarioRunner} runs
 * it, and {@code Shrinker} reduces a failed one to a few steps.
 */
package io.escrowmq.simulation;
