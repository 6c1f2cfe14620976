package io.escrowmq.server.tls;

/** Published when the REST API starts to present a new certificate. */
public record CertificateRenewed() {}
