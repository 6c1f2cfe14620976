/**
 * Certificates and keys in files that an operator, certbot or Kubernetes replaces while a server
 * runs. Every port that has a certificate reads it through {@code RenewedFiles}; what a file holds
 * is an {@code Identity}.
 */
@NullMarked
package io.escrowmq.certificates;

import org.jspecify.annotations.NullMarked;
