package io.escrowmq.saga;

import tools.jackson.databind.json.JsonMapper;

/** The JSON conversion of the tests. */
final class Jackson {
  static final SagaJson JSON = SagaJson.of(new JsonMapper());
  static final PayloadCodec PAYLOADS = new PayloadCodec(JSON);

  private Jackson() {}
}
