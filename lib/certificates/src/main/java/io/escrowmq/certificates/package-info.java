/**
 * Certificates and keys in files that an operator, certbot or Kubernetes replaces while a server
 * runs. Every port with a certificate reads it through {@link RenewedFiles}. A {@link TlsIdentity}
 * is the content of such files.
 */
@NullMarked
package io.escrowmq.certificates;

import org.jspecify.annotations.NullMarked;
