package io.github.leadershipjournal.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * TLS settings from PEM files. Files that change are reloaded. While they can't
 * be read, such as between the replacements of a certificate and its key, those
 * from before stay in use.
 */
final class Tls {
  private static final char[] NO_PASSWORD = {};

  private final Path ca;
  private final Path certificate;
  private final Path key;
  private final Log log;
  private List<FileTime> loaded;
  private SSLSocketFactory factory;
  private boolean failing;

  Tls(Options options) {
    this.ca = options.caFile;
    this.certificate = options.certificateFile;
    this.key = options.keyFile;
    this.log = options.log;
  }

  /**
   * Returns a factory for the configured files; null if there are none. A new
   * factory shares no connection with the one before.
   */
  SSLSocketFactory socketFactory() throws IOException {
    IOException failure = null;
    SSLSocketFactory current;
    synchronized (this) {
      try {
        reload();
        failing = false;
      } catch (IOException e) {
        if (factory == null) {
          throw e;
        }
        failure = failing ? null : e;
        failing = true;
      }
      current = factory;
    }
    if (failure != null) {
      log.warn("TLS files not read again; those from before stay in use: " + failure, null);
    }
    return current;
  }

  private void reload() throws IOException {
    List<FileTime> modified = new ArrayList<>();
    for (Path file : new Path[] {ca, certificate, key}) {
      if (file != null) {
        modified.add(Files.getLastModifiedTime(file));
      }
    }
    if (modified.isEmpty() || modified.equals(loaded)) {
      return;
    }
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          certificate == null ? null : keyManagers(), ca == null ? null : trustManagers(), null);
      factory = context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new IOException("invalid TLS files: " + e.getMessage(), e);
    }
    loaded = modified;
  }

  private TrustManager[] trustManagers() throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    for (Certificate authority : Pem.certificates(ca)) {
      store.setCertificateEntry("ca-" + store.size(), authority);
    }
    TrustManagerFactory managers =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    managers.init(store);
    return managers.getTrustManagers();
  }

  private KeyManager[] keyManagers() throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    Certificate[] chain = Pem.certificates(certificate).toArray(new Certificate[0]);
    PrivateKey privateKey = Pem.privateKey(key);
    if (!belongTogether(privateKey, chain[0].getPublicKey())) {
      throw new IOException("the private key in " + key + " does not match " + certificate);
    }
    store.setKeyEntry("client", privateKey, NO_PASSWORD, chain);
    KeyManagerFactory managers =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(store, NO_PASSWORD);
    return managers.getKeyManagers();
  }

  /** A key store takes any key with any certificate. */
  private static boolean belongTogether(PrivateKey privateKey, PublicKey publicKey)
      throws GeneralSecurityException {
    boolean rsa = privateKey.getAlgorithm().equals("RSA");
    Signature signature = Signature.getInstance(rsa ? "SHA256withRSA" : "SHA256withECDSA");
    signature.initSign(privateKey);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    return signature.verify(signed);
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }
}
