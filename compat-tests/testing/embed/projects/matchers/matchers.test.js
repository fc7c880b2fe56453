require('./cases.cjs')({ test, expect, beforeAll });
