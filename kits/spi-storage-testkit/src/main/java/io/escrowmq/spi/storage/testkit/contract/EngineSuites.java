package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;

/**
 * The base class for the suites of one engine. The suites are nested classes of a subclass, and
 * obtain the engine from this class.
 */
public abstract class EngineSuites {

  /** Returns the engine under test. Called for every test. */
  protected abstract EngineUnderTest engine();
}
