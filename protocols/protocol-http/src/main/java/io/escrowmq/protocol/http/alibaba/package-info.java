/**
 * The wire format of Alibaba's published HTTP SDKs: XML, signatures, and half messages for
 * producers that poll for check-backs. It is based on the sources of {@code mq-http-sdk} for Java
 * (1.0.3.2) and Node.js (1.0.4).
 *
 * <p>Start at {@link io.escrowmq.protocol.http.alibaba.AlibabaSendRequest}.
 */
@NullMarked
package io.escrowmq.protocol.http.alibaba;

import org.jspecify.annotations.NullMarked;
