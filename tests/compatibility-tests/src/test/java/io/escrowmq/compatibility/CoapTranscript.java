package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.eclipse.californium.core.coap.MediaTypeRegistry;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;
import org.eclipse.californium.core.config.CoapConfig;
import org.eclipse.californium.core.network.CoapEndpoint;
import org.eclipse.californium.elements.config.Configuration;
import org.eclipse.californium.elements.config.UdpConfig;

/**
 * Calls each CoAP route of {@code docs/reference/devices.md}, and records the responses as text.
 */
final class CoapTranscript {
  private static final long RESPONSE_TIMEOUT_MS = 90_000;

  private final CoapEndpoint endpoint;
  private final String address;
  private final List<String> lines = new ArrayList<>();

  private CoapTranscript(CoapEndpoint endpoint, String address) {
    this.endpoint = endpoint;
    this.address = address;
  }

  static List<String> record(String address) throws IOException, InterruptedException {
    CoapEndpoint endpoint =
        CoapEndpoint.builder()
            .setConfiguration(new Configuration(CoapConfig.DEFINITIONS, UdpConfig.DEFINITIONS))
            .setInetSocketAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .build();
    endpoint.start();
    try {
      CoapTranscript transcript = new CoapTranscript(endpoint, address);
      transcript.retainedMessages();
      transcript.consumerGroup();
      return transcript.lines;
    } finally {
      endpoint.destroy();
    }
  }

  private void retainedMessages() throws InterruptedException {
    Request retain = Request.newPut().setPayload("{}");
    retain.getOptions().setContentFormat(MediaTypeRegistry.APPLICATION_JSON);
    call("retain", retain, "t/valves/7");
    call("read the retained message", Request.newGet(), "t/valves/7");
    call("delete the retained message", Request.newDelete(), "t/valves/7");
    call("read a deleted message", Request.newGet(), "t/valves/7");
    call("retain another", Request.newPut().setPayload("open"), "t/valves/8");
    call("observe", Request.newGet().setObserve(), "t/valves/8");
    call("unknown route", Request.newGet(), "nothing");
  }

  private void consumerGroup() throws InterruptedException {
    String keyed = "t/jobs/7?k=once&p.unit=C";
    call("publish with a key", Request.newPost().setPayload("21.5"), keyed);
    call("repeat with the key", Request.newPost().setPayload("21.5"), keyed);
    call("reuse the key", Request.newPost().setPayload("22"), keyed);
    Response message = call("receive", Request.newPost(), "g/billing/jobs?wait=20&lease=600");
    call("acknowledge", Request.newDelete(), message.getOptions().getLocationPathString());
    call("receive nothing", Request.newPost(), "g/billing/jobs");
  }

  private Response call(String step, Request request, String path) throws InterruptedException {
    Response response =
        request
            .setURI("coap://" + address + "/" + path)
            .send(endpoint)
            .waitForResponse(RESPONSE_TIMEOUT_MS);
    assertThat(response).as("the response to %s", step).isNotNull();
    lines.add(step + " -> " + response.getCode());
    if (response.isSuccess() && response.getPayloadSize() > 0) {
      lines.add(step + " payload: " + response.getPayloadString());
      lines.add(step + " content format: " + response.getOptions().getContentFormat());
      lines.add(step + " observed: " + response.getOptions().hasObserve());
    }
    response.getOptions().getLocationQuery().forEach(it -> lines.add(step + " query: " + it));
    return response;
  }
}
