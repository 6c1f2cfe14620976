/** Figures and findings for operators, without a server. */
package io.escrowmq.server.overview;
