package io.github.leadershipjournal.client;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads certificates and private keys from PEM files (RFC 7468). */
final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \\1-----");

  private static final byte[] RSA = {
    0x30, 0x0d, 0x06, 0x09, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 1, 1, 1, 5, 0
  };
  private static final byte[] EC = {0x06, 0x07, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 2, 1};

  private Pem() {}

  /** Returns all certificates of a file, in order. */
  static List<Certificate> certificates(Path file) throws IOException, GeneralSecurityException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<Certificate> all = new ArrayList<>();
    Matcher block = blocks(file);
    while (block.find()) {
      if (block.group(1).endsWith("CERTIFICATE")) {
        all.add(factory.generateCertificate(new ByteArrayInputStream(content(file, block))));
      }
    }
    if (all.isEmpty()) {
      throw new IOException(file + " has no PEM certificate");
    }
    return all;
  }

  /** Returns the first private key: PKCS #8, PKCS #1 (RSA) or SEC 1 (EC). */
  static PrivateKey privateKey(Path file) throws IOException, GeneralSecurityException {
    Matcher block = blocks(file);
    while (block.find()) {
      switch (block.group(1)) {
        case "PRIVATE KEY":
          return key(file, content(file, block));
        case "RSA PRIVATE KEY":
          return key(file, pkcs8(RSA, content(file, block)));
        case "EC PRIVATE KEY":
          byte[] key = content(file, block);
          return key(file, pkcs8(der(0x30, EC, curve(file, key)), key));
        case "ENCRYPTED PRIVATE KEY":
          throw new IOException("the private key in " + file + " is encrypted; decrypt the file");
        default: // a certificate, or the parameters of a curve
      }
    }
    throw new IOException(file + " has no PEM private key");
  }

  private static Matcher blocks(Path file) throws IOException {
    return BLOCK.matcher(TextFile.read(file));
  }

  private static byte[] content(Path file, Matcher block) throws IOException {
    try {
      return Base64.getMimeDecoder().decode(block.group(2));
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " is not valid PEM: a block is not Base64", e);
    }
  }

  private static PrivateKey key(Path file, byte[] pkcs8)
      throws IOException, GeneralSecurityException {
    GeneralSecurityException why = null;
    for (String algorithm : Arrays.asList("RSA", "EC")) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (InvalidKeySpecException e) {
        why = e; // it may be of the other kind
      }
    }
    throw new IOException("the private key in " + file + " is neither an RSA nor an EC key", why);
  }

  /** Wraps a key in PKCS #8 (RFC 5958), the only form that Java reads. */
  private static byte[] pkcs8(byte[] algorithm, byte[] key) throws IOException {
    return der(0x30, new byte[] {2, 1, 0}, algorithm, der(0x04, key));
  }

  /** Returns the object identifier of the curve from a SEC 1 key (RFC 5915). */
  private static byte[] curve(Path file, byte[] key) throws IOException {
    for (int i = 0; i + 4 <= key.length; i++) {
      int inner = key[i + 1] - 2;
      if (key[i] == (byte) 0xa0 && key[i + 2] == 0x06 && key[i + 3] == inner && inner > 0) {
        return Arrays.copyOfRange(key, i + 2, i + 4 + inner);
      }
    }
    throw new IOException("the private key in " + file + " does not name its curve");
  }

  /** Encodes a DER element. */
  private static byte[] der(int tag, byte[]... parts) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.write(part);
    }
    int length = content.size();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 255) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 127) {
      out.write(0x81);
    }
    out.write(length);
    content.writeTo(out);
    return out.toByteArray();
  }
}
