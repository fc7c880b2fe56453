import {
  clientProof,
  SCRAM_MECHANISMS,
  saltedPassword,
  scramCredential,
  serverSignature,
  storedKeyFromProof,
} from '../../../src/security/sasl/scram-credentials';

const [SHA_256, SHA_512] = SCRAM_MECHANISMS as [
  (typeof SCRAM_MECHANISMS)[number],
  (typeof SCRAM_MECHANISMS)[number],
];

test('the proofs are those of the example in RFC 7677', () => {
  const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');
  const nonce = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';
  const messages = [
    'n=user,r=rOprNGfwEbeRWgbNEkqO',
    `r=${nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`,
    `c=biws,r=${nonce}`,
  ].join(',');
  const salted = saltedPassword(SHA_256, 'pencil', salt, 4096);
  const proof = clientProof('sha256', salted, messages);
  expect(proof.toString('base64')).toBe('dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=');
  const { storedKey, serverKey } = scramCredential(SHA_256, 'user', salt, 4096, salted);
  expect(serverSignature('sha256', serverKey, messages).toString('base64')).toBe(
    '6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
  );
  expect(storedKeyFromProof('sha256', storedKey, messages, proof)).toEqual(storedKey);
});

test('with SHA-512, keys have 64 bytes, and only the right password proves the key', () => {
  const salt = Buffer.from('salt');
  const salted = saltedPassword(SHA_512, 'pencil', salt, 4096);
  const { storedKey } = scramCredential(SHA_512, 'user', salt, 4096, salted);
  expect(storedKey).toHaveLength(64);
  const proven = (password: string): Uint8Array => {
    const own = saltedPassword(SHA_512, password, salt, 4096);
    return storedKeyFromProof(
      'sha512',
      storedKey,
      'messages',
      clientProof('sha512', own, 'messages'),
    );
  };
  expect(proven('pencil')).toEqual(storedKey);
  expect(proven('pencils')).not.toEqual(storedKey);
});
